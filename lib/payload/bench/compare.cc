/* The payload checks beside the usual libraries, on the same 64 records. Prints thread CPU time per record, as the
 * median of interleaved rounds, and exits with 1 if a ratio is beyond its limit. */
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/text_format.h>
#include <jansson.h>
#include <simdjson.h>
#include <valijson/adapters/rapidjson_adapter.hpp>
#include <valijson/schema.hpp>
#include <valijson/schema_parser.hpp>
#include <valijson/validator.hpp>

#include <algorithm>
#include <ctime>

extern "C" {
#include "lib/payload/json.h"
#include "lib/payload/schema.h"
}

namespace
{

namespace pb = google::protobuf;
using std::string;
using Records = std::vector<string>;

constexpr int RECORDS = 64, ROUNDS = 15;
constexpr double ROUND_NS = 10e6;

const string json_schema = R"({"type": "object", "required": ["id", "customer", "items"], "additionalProperties": false,
	"definitions": {"item": {"type": "object", "required": ["sku", "qty"], "properties": {
		"sku": {"type": "string", "minLength": 1}, "qty": {"type": "integer", "minimum": 1}}}},
	"properties": {"id": {"type": "integer"}, "customer": {"type": "string", "pattern": "^c-[0-9]{6}$"},
		"state": {"enum": ["new", "paid", "sent"]}, "city": {"type": "string", "maxLength": 40},
		"total": {"type": "number", "minimum": 0}, "gift": {"type": "boolean"}, "note": {"type": ["string", "null"]},
		"items": {"type": "array", "items": {"$ref": "#/definitions/item"}}}})";
const string proto_schema = R"(syntax = "proto3";
	message Order { int64 id = 1; string customer = 2; State state = 3; string city = 4; double total = 5;
		bool gift = 6; string note = 7; repeated Item items = 8; }
	message Item { string sku = 1; int32 qty = 2; }
	enum State { new = 0; paid = 1; sent = 2; })";

/* As JSON, or with `quote` empty in Protobuf's text format. */
string order(int n, const string &quote)
{
	auto name = [&](const char *text) { return quote + text + quote + ":"; };
	auto item = [&](int i) {
		return "{" + name("sku") + "\"sku-" + std::to_string(1000 + n * i) + "\"," + name("qty") +
		       std::to_string(i) + "}";
	};

	return name("id") + std::to_string(4711000 + n * 37) + "," + name("customer") + "\"c-" +
	       std::to_string(100000 + n) + "\"," + name("state") + quote + (n % 2 ? "paid" : "sent") + quote + "," +
	       name("city") + "\"Köln\"," + name("total") + std::to_string(10 + n) + ".95," + name("gift") +
	       (n % 3 ? "false" : "true") + "," + name("note") + "\"leave it at the back door\"," + name("items") +
	       "[" + item(1) + "," + item(2) + "]";
}

double now_ns()
{
	timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return static_cast<double>(now.tv_sec) * 1e9 + static_cast<double>(now.tv_nsec);
}

template <typename Check> double round_of(const Records &records, Check check)
{
	double start = now_ns(), elapsed;
	long n = 0;

	for (; (elapsed = now_ns() - start) < ROUND_NS; n += 16 * RECORDS)
		for (int i = 0; i < 16 * RECORDS; i++)
			if (!check(records[i % RECORDS]))
				abort();
	return elapsed / static_cast<double>(n);
}

double median(std::vector<double> values)
{
	std::sort(values.begin(), values.end());
	return values[values.size() / 2];
}

/* Both sides must accept the records and reject a truncated one. */
template <typename Ours, typename Theirs>
bool compare(const char *title, const Records &records, double least, Ours ours, Theirs theirs)
{
	string cut = records[0].substr(0, records[0].size() - 1);
	std::vector<double> a, b, ratios;

	cut.reserve(cut.size() + simdjson::SIMDJSON_PADDING);
	if (ours(cut) || theirs(cut))
		abort();
	for (int i = 0; i < ROUNDS; i++) {
		a.push_back(round_of(records, ours));
		b.push_back(round_of(records, theirs));
		ratios.push_back(b.back() / a.back());
	}
	printf("%-34s %4zu bytes %6.0f ns against %6.0f ns: %5.2f times as fast (limit %.2f)\n", title,
	       records[0].size(), median(a), median(b), median(ratios), least);
	return median(ratios) >= least;
}

const uint8_t *bytes(const string &text)
{
	return reinterpret_cast<const uint8_t *>(text.data());
}

auto checker(kp_format format, const string &text)
{
	kt_err err = {};
	kp_type type = kp_type_of(kp_schema_parse(format, text.data(), text.size(), &err));

	return [type](const string &record) {
		kp_fault fault;

		return kp_type_check(&type, bytes(record), record.size(), nullptr, &fault);
	};
}

bool compare_syntax(const Records &records)
{
	auto ours = [](const string &record) { return kp_json_check(bytes(record), record.size(), nullptr); };
	simdjson::dom::parser parser;
	bool ok = compare("JSON syntax against jansson", records, 10, ours, [](const string &record) {
		json_t *json = json_loadb(record.data(), record.size(), JSON_DECODE_ANY, nullptr);

		json_decref(json);
		return json != nullptr;
	});

	return compare("JSON syntax against simdjson", records, 1 / 1.5, ours,
		       [&](const string &record) { return !parser.parse(record).error(); }) &&
	       ok;
}

bool compare_schema(const Records &records)
{
	rapidjson::Document text;
	valijson::Schema schema;
	valijson::Validator validator;

	text.Parse(json_schema.c_str());
	valijson::SchemaParser().populateSchema(valijson::adapters::RapidJsonAdapter(text), schema);
	return compare("JSON Schema against valijson", records, 5, checker(KP_JSON, json_schema),
		       [&](const string &record) {
			       rapidjson::Document json;

			       return !json.Parse(record.c_str()).HasParseError() &&
				      validator.validate(schema, valijson::adapters::RapidJsonAdapter(json), nullptr);
		       });
}

bool compare_protobuf()
{
	pb::io::ArrayInputStream stream(proto_schema.data(), static_cast<int>(proto_schema.size()));
	pb::io::Tokenizer tokenizer(&stream, nullptr);
	pb::FileDescriptorProto file;
	pb::DescriptorPool pool;
	pb::DynamicMessageFactory factory;
	Records records;

	pb::compiler::Parser().Parse(&tokenizer, &file);
	file.set_name("order.proto");
	std::unique_ptr<pb::Message> message(factory.GetPrototype(pool.BuildFile(file)->message_type(0))->New());

	for (int i = 0; i < RECORDS && pb::TextFormat::ParseFromString(order(i, ""), message.get()); i++)
		records.push_back(message->SerializeAsString());
	return compare("Protobuf against DynamicMessage", records, 10, checker(KP_PROTOBUF, proto_schema),
		       [&](const string &record) { return message->ParseFromString(record); });
}

} // namespace

int main()
{
	Records records(RECORDS);

	/* With this room simdjson need not copy its input. */
	for (int i = 0; i < RECORDS; i++) {
		records[i] = "{" + order(i, "\"") + "}";
		records[i].reserve(records[i].size() + simdjson::SIMDJSON_PADDING);
	}
	bool ok = compare_syntax(records);

	ok &= compare_schema(records);
	ok &= compare_protobuf();
	return !ok;
}
