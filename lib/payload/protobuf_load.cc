/* The only use of libprotobuf: parses .proto text and descriptors, and copies the result into the tables of
 * protobuf.h. No exception and no C++ object leaves this file. */
#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/source_context.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>

/* Protobuf 22 moved to Abseil's logging and string views. */
#define USES_ABSEIL (GOOGLE_PROTOBUF_VERSION >= 4022000)
#if USES_ABSEIL
#include <absl/log/globals.h>
#endif

#include <algorithm>
#include <map>
#include <set>
#include <stdexcept>
#include <string_view>
#include <utility>

#include <jansson.h>

extern "C" {
#include "lib/payload/protobuf.h"
#include "lib/payload/protobuf_builtin.h"
#include "lib/payload/sources.h"
#include "lib/text/base64.h"
}

namespace
{

namespace gpb = google::protobuf; /* newer releases have a namespace pb of their own */
using std::string;

/* libprotobuf's parser recurses without a limit. */
constexpr int NESTING_MAX = 64;

#if USES_ABSEIL
#define ON_ERROR RecordError
using ErrorText = absl::string_view;

struct LogSilencer {
	LogSilencer()
	{
		absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
	}
};
#else
#define ON_ERROR AddError
using ErrorText = const string &;
using gpb::LogSilencer;
#endif

bool is_proto3(const gpb::FileDescriptor *file)
{
#if GOOGLE_PROTOBUF_VERSION >= 4023000
	gpb::FileDescriptorProto heading;

	file->CopyHeadingTo(&heading);
	return heading.syntax() == "proto3";
#else
	return file->syntax() == gpb::FileDescriptor::SYNTAX_PROTO3;
#endif
}

/* Keeps the first error of the parser or the linker. */
struct Errors : gpb::io::ErrorCollector, gpb::DescriptorPool::ErrorCollector {
	string first;

	void ON_ERROR(int line, int, ErrorText message) override
	{
		keep("line " + std::to_string(line + 1) + ": " + string(message));
	}

	void ON_ERROR(ErrorText, ErrorText element, const gpb::Message *, ErrorLocation, ErrorText message) override
	{
		keep(string(element) + ": " + string(message));
	}

	void keep(const string &message)
	{
		if (first.empty())
			first = message.substr(0, message.find_last_not_of('.') + 1);
	}
};

[[noreturn]] void fail(const string &file, const string &message)
{
	throw std::runtime_error(file.empty() ? message : file + ": " + message);
}

/* ---- parsing ---- */

/* Custom options need imports that registries do not store, and none of them changes the wire format.
 * libprotobuf would also parse their values recursively, without a limit. */
void drop_options(gpb::Message *message)
{
	const gpb::Reflection *reflection = message->GetReflection();
	std::vector<const gpb::FieldDescriptor *> fields;

	if (auto *options = dynamic_cast<gpb::EnumOptions *>(message))
		options->set_allow_alias(
			options->allow_alias() ||
			std::any_of(options->uninterpreted_option().begin(), options->uninterpreted_option().end(),
				    [](const auto &option) { return option.name_size() > 0 && option.name(0).name_part() == "allow_alias"; }));
	reflection->ListFields(*message, &fields);
	for (const gpb::FieldDescriptor *field : fields) {
		if (field->name() == "uninterpreted_option")
			reflection->ClearField(message, field);
		else if (field->message_type() && !field->is_repeated())
			drop_options(reflection->MutableMessage(message, field));
		else if (field->message_type())
			for (int i = 0; i < reflection->FieldSize(*message, field); i++)
				drop_options(reflection->MutableRepeatedMessage(message, field, i));
	}
}

/* Returns the first token. */
string check_tokens(const string &name, const string &text)
{
	gpb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
	Errors ignored;
	gpb::io::Tokenizer tokenizer(&stream, &ignored);
	int depth = 0;

	tokenizer.Next();
	const string first = tokenizer.current().text;

	do {
		depth += (tokenizer.current().text == "{") - (depth > 0 && tokenizer.current().text == "}");
		if (depth > NESTING_MAX)
			fail(name, "braces are nested more than " + std::to_string(NESTING_MAX) + " levels deep");
	} while (tokenizer.Next());
	return first;
}

/* Protobuf 3.21 predates editions. Edition 2023 accepts the same bytes as proto3, unless a feature changes that. */
string edition_as_proto3(const string &name, const string &text)
{
	static const std::map<string, string> unsupported = {{"field_presence", "LEGACY_REQUIRED"},
							     {"message_encoding", "DELIMITED"},
							     {"utf8_validation", "NONE"},
							     {"enum_type", "CLOSED"}};
	gpb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
	Errors errors;
	gpb::io::Tokenizer tokenizer(&stream, &errors);
	string out = "syntax = \"proto3\"", before[2];

	for (int i = 0, line = 0; tokenizer.Next(); i++) {
		const string &token = tokenizer.current().text;
		const auto feature = unsupported.find(before[0]);

		if (i == 2 && token != "\"2023\"" && token != "'2023'")
			fail(name, "the edition " + token + " is not supported; use edition 2023");
		if (feature != unsupported.end() && feature->second == token)
			fail(name, "the feature " + feature->first + " = " + token + " is not supported");
		for (; line < tokenizer.current().line; line++)
			out += '\n';
		out += i > 2 ? " " + token : "";
		before[0] = std::exchange(before[1], token);
	}
	if (!errors.first.empty())
		fail(name, errors.first);
	return out;
}

gpb::FileDescriptorProto parse(const string &name, string text)
{
	string binary(text.size() / 4 * 3 + 3, '\0');
	long size = kt_base64_decode(text.data(), text.find_last_not_of("\r\n") + 1,
				     reinterpret_cast<uint8_t *>(binary.data()));
	gpb::FileDescriptorProto file;
	LogSilencer quiet;

	if (size > 0 && file.ParseFromArray(binary.data(), static_cast<int>(size))) {
		drop_options(&file);
		return file;
	}
	file.Clear();
	const string first = check_tokens(name, text);

	if (first == "edition")
		text = edition_as_proto3(name, text);
	/* Without the statement, libprotobuf would write a warning to stderr. */
	if (first != "syntax" && first != "edition")
		text.insert(0, "syntax = \"proto2\"; ");
	gpb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
	Errors errors;
	gpb::io::Tokenizer tokenizer(&stream, &errors);
	gpb::compiler::Parser parser;

	parser.RecordErrorsTo(&errors);
	if (!parser.Parse(&tokenizer, &file) || !errors.first.empty())
		fail(name, errors.first);
	file.clear_source_code_info();
	drop_options(&file);
	return file;
}

/* ---- linking ---- */

/* One type of each file is named here, because a static link includes only the files that are used. */
const gpb::FileDescriptor *well_known(const string &name)
{
	if (name.rfind("google/protobuf/", 0) != 0)
		return nullptr;
	for (const gpb::Descriptor *type :
	     {gpb::Any::descriptor(), gpb::Api::descriptor(), gpb::FileDescriptorProto::descriptor(),
	      gpb::Duration::descriptor(), gpb::Empty::descriptor(), gpb::FieldMask::descriptor(),
	      gpb::SourceContext::descriptor(), gpb::Struct::descriptor(), gpb::Timestamp::descriptor(),
	      gpb::Type::descriptor(), gpb::BoolValue::descriptor()})
		if (type->file()->name() == name)
			return type->file();
	return nullptr;
}

/* Protobuf 3.21 rejects proto3 fields such as ID and id in one message, for the sake of JSON. Later ones accept
 * them. A suffix keeps them apart, and name_of() removes it. */
constexpr char CLASH_SUFFIX[] = "_kassay_clash_";

void separate_json_names(gpb::DescriptorProto *message)
{
	std::set<string> names, folded_names;

	for (gpb::FieldDescriptorProto &field : *message->mutable_field()) {
		string folded;

		for (unsigned char c : field.name())
			if (c != '_')
				folded += static_cast<char>(tolower(c));
		if (names.insert(field.name()).second && !folded_names.insert(folded).second)
			field.set_name(field.name() + CLASH_SUFFIX + std::to_string(names.size()));
	}
	for (gpb::DescriptorProto &nested : *message->mutable_nested_type())
		separate_json_names(&nested);
}

string name_of(const gpb::FieldDescriptor *field)
{
	return string(field->name().substr(0, field->name().find(CLASH_SUFFIX)));
}

struct Linker {
	kp_sources *sources;
	kt_err *err;
	gpb::DescriptorPool pool;
	std::set<string> started;

	const gpb::FileDescriptor *build(const string &name, gpb::FileDescriptorProto file)
	{
		Errors errors;

		/* Newer releases would accept such a descriptor, but the tables do not hold its features. */
		if (file.syntax() == "editions")
			fail(name, "a descriptor with an edition is not supported; use the .proto file");
		for (const string &dependency : file.dependency())
			if (started.insert(dependency).second)
				build(dependency, find(name, dependency));
		if (file.syntax() == "proto3")
			for (gpb::DescriptorProto &message : *file.mutable_message_type())
				separate_json_names(&message);
		file.set_name(name.empty() ? "<schema>" : name);
		const gpb::FileDescriptor *built = pool.BuildFileCollectingErrors(file, &errors);

		if (!built)
			fail(name, errors.first);
		return built;
	}

	gpb::FileDescriptorProto find(const string &importer, const string &name)
	{
		const gpb::FileDescriptor *compiled = well_known(name);
		gpb::FileDescriptorProto file;

		if (compiled) {
			compiled->CopyTo(&file);
			return file;
		}
		if (const kp_source *source = kp_sources_get(sources, name.c_str(), err))
			return parse(name, string(source->text, source->n));
		if (const char *text = kp_proto_builtin(name.c_str()))
			return parse(name, text);
		fail(importer, "the import \"" + name + "\" was not found");
	}
};

/* ---- tables ---- */

kp_wire_type wire_type(gpb::FieldDescriptor::Type type)
{
	switch (static_cast<kp_proto_type>(type)) {
	case KP_PROTO_DOUBLE:
	case KP_PROTO_FIXED64:
	case KP_PROTO_SFIXED64:
		return KP_WIRE_I64;
	case KP_PROTO_FLOAT:
	case KP_PROTO_FIXED32:
	case KP_PROTO_SFIXED32:
		return KP_WIRE_I32;
	case KP_PROTO_STRING:
	case KP_PROTO_BYTES:
	case KP_PROTO_MESSAGE:
		return KP_WIRE_LEN;
	case KP_PROTO_GROUP:
		return KP_WIRE_BEGIN_GROUP;
	default:
		return KP_WIRE_VARINT;
	}
}

/* Messages are filled from a work list, because a chain of field types can be arbitrarily long. */
struct Tables {
	kw_arena *arena;
	std::map<const gpb::Descriptor *, kp_proto_message *> messages;
	std::map<const gpb::EnumDescriptor *, kp_proto_enum *> enums;
	std::vector<const gpb::Descriptor *> unfilled;

	template <typename T> T *allocate(size_t n)
	{
		void *memory = kw_alloc(arena, n * sizeof(T));

		if (!memory)
			throw std::bad_alloc();
		return static_cast<T *>(memory);
	}

	const char *copy(std::string_view text)
	{
		return static_cast<const char *>(memcpy(allocate<char>(text.size() + 1), text.data(), text.size()));
	}

	const kp_proto_message *message_of(const gpb::Descriptor *from)
	{
		kp_proto_message *&message = messages[from];

		if (!message) {
			message = allocate<kp_proto_message>(1);
			unfilled.push_back(from);
		}
		return message;
	}

	const kp_proto_enum *enum_of(const gpb::EnumDescriptor *from)
	{
		kp_proto_enum *&to = enums[from];

		if (to)
			return to;
		size_t n = static_cast<size_t>(from->value_count());
		auto *symbols = allocate<kp_proto_symbol>(n);

		for (int i = 0; i < from->value_count(); i++)
			symbols[i] = {copy(from->value(i)->name()), from->value(i)->number()};
		std::sort(symbols, symbols + n, [](const auto &a, const auto &b) { return a.number < b.number; });
		to = allocate<kp_proto_enum>(1);
		*to = {symbols, n};
		return to;
	}

	kp_proto_field field_of(const gpb::FieldDescriptor *from)
	{
		kp_proto_field field = {};

		field.name = copy(name_of(from));
		field.number = static_cast<uint32_t>(from->number());
		field.type = static_cast<uint8_t>(from->type());
		field.wire = static_cast<uint8_t>(wire_type(from->type()));
		field.repeated = from->is_repeated();
		field.required = from->is_required();
		field.proto3 = is_proto3(from->file());
		field.oneof = from->containing_oneof() ? from->containing_oneof()->index() : -1;
		field.message = from->message_type() ? message_of(from->message_type()) : nullptr;
		field.enumeration = from->enum_type() ? enum_of(from->enum_type()) : nullptr;
		return field;
	}

	void fill(const gpb::Descriptor *from, kp_proto_message *to)
	{
		auto *fields = allocate<kp_proto_field>(to->nfields = static_cast<size_t>(from->field_count()));

		to->name = copy(from->full_name());
		to->is_map_entry = from->options().map_entry();
		to->fields = fields;
		for (int i = 0; i < from->field_count(); i++)
			fields[i] = field_of(from->field(i));
		std::sort(fields, fields + to->nfields,
			  [](const auto &a, const auto &b) { return a.number < b.number; });
		for (size_t i = 0; i < to->nfields; i++) {
			if (fields[i].number < KP_PROTO_DENSE)
				to->dense[fields[i].number] = static_cast<uint8_t>(i + 1);
			if (fields[i].required)
				to->required_bits |= fields[i].required_bit = to->required_bits + 1;
		}
		to->nnested = static_cast<size_t>(from->nested_type_count());
		to->nested = allocate<const kp_proto_message *>(to->nnested);
		for (int i = 0; i < from->nested_type_count(); i++)
			to->nested[i] = message_of(from->nested_type(i));
	}

	/* Marks the messages that have a required field at any depth. */
	void mark_required()
	{
		std::multimap<const kp_proto_message *, kp_proto_message *> users;
		std::vector<kp_proto_message *> work;

		for (const auto &[from, message] : messages) {
			for (size_t i = 0; i < message->nfields; i++)
				users.emplace(message->fields[i].message, message);
			if (message->required_bits)
				work.push_back(message);
		}
		for (size_t i = 0; i < work.size(); i++)
			if (!std::exchange(work[i]->has_required, true))
				for (auto [user, end] = users.equal_range(work[i]); user != end; ++user)
					work.push_back(user->second);
	}

	void sort_messages(kp_proto_message *file)
	{
		std::vector<const kp_proto_message *> all(file->nested, file->nested + file->nnested);

		for (size_t i = 0; i < all.size(); i++)
			all.insert(all.end(), all[i]->nested, all[i]->nested + all[i]->nnested);
		std::sort(all.begin(), all.end(), [](auto *a, auto *b) { return strcmp(a->name, b->name) < 0; });
		file->nmessages = all.size();
		file->by_name = allocate<const kp_proto_message *>(all.size());
		std::copy(all.begin(), all.end(), file->by_name);
	}

	const kp_proto_message *file_of(const gpb::FileDescriptor *from)
	{
		auto *file = allocate<kp_proto_message>(1);

		file->name = copy(from->package());
		file->nnested = static_cast<size_t>(from->message_type_count());
		file->nested = allocate<const kp_proto_message *>(file->nnested);
		for (int i = 0; i < from->message_type_count(); i++)
			file->nested[i] = message_of(from->message_type(i));
		for (size_t i = 0; i < unfilled.size(); i++)
			fill(unfilled[i], messages[unfilled[i]]);
		mark_required();
		sort_messages(file);
		return file;
	}
};

int report(const std::exception &exception, kt_err *err)
{
	if (dynamic_cast<const std::bad_alloc *>(&exception))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return kt_fail(err, KT_ESYNTAX, "%s", exception.what());
}

} // namespace

const kp_proto_message *kp_proto_compile(kp_sources *sources, kt_err *err)
{
	try {
		Linker linker{sources, err, {}, {}};
		const gpb::FileDescriptor *file =
			linker.build("", parse("", string(sources->first->text, sources->first->n)));

		return err->code ? nullptr : Tables{&sources->arena, {}, {}, {}}.file_of(file);
	} catch (const std::exception &exception) {
		report(exception, err);
		return nullptr;
	}
}

int kp_proto_add_descriptors(kp_sources *sources, const char *p, size_t n, kt_err *err)
{
	try {
		gpb::FileDescriptorSet set;
		LogSilencer quiet;

		if (!set.ParseFromArray(p, static_cast<int>(n)) || set.file_size() == 0 || !set.file(0).has_name()) {
			set.Clear();
			if (!set.add_file()->ParseFromArray(p, static_cast<int>(n)))
				fail("", "the file is neither a FileDescriptorSet nor a FileDescriptorProto");
		}
		for (int i = set.file_size(); i-- > 0 && !err->code;) {
			const string binary = set.file(i).SerializeAsString();
			string text(kt_base64_len(binary.size(), false), '\0');

			kt_base64_encode(reinterpret_cast<const uint8_t *>(binary.data()), binary.size(), false,
					 text.data());
			kp_sources_add(sources, sources->first ? set.file(i).name().c_str() : "", text.data(),
				       text.size(), err);
		}
		return err->code;
	} catch (const std::exception &exception) {
		return report(exception, err);
	}
}

kw_slice kp_proto_descriptor(const kp_source *source, kw_arena *arena)
{
	try {
		const string binary = parse(source->name, string(source->text, source->n)).SerializeAsString();
		const char *copy = kw_strndup(arena, binary.data(), binary.size());

		return {reinterpret_cast<const uint8_t *>(copy), copy ? binary.size() : 0};
	} catch (const std::exception &) {
		return {};
	}
}
