package shop;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import kassay.proposal.ApiRecordError;
import kassay.proposal.BrokerRecordValidator;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;

/** Accepts tombstones, and JSON objects that have an id. */
public final class OrderContract implements BrokerRecordValidator {
    private static final ObjectReader JSON =
            new ObjectMapper().reader().with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    @Override
    public Optional<ApiRecordError> validateRecord(Record record, TopicPartition partition) {
        try {
            if (!record.hasValue() || JSON.readTree(text(record)).hasNonNull("id")) {
                return Optional.empty();
            }
            return Optional.of(ApiRecordError.invalidRecord("the order has no id"));
        } catch (IOException e) {
            return Optional.of(ApiRecordError.invalidRecord("the order is not JSON"));
        }
    }

    /** Given the bytes, Jackson would accept UTF-16 and some invalid UTF-8. */
    private static String text(Record record) throws IOException {
        return StandardCharsets.UTF_8.newDecoder().decode(record.value()).toString();
    }
}
