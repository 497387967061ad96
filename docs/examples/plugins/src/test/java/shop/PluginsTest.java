package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import kassay.junit.FakeBroker;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class PluginsTest {
    @RegisterExtension
    final FakeBroker broker = new FakeBroker();

    void send(String order) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", broker.bootstrap());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", order)).get();
        }
    }

    @Test
    void anOrderNeedsAnId() throws Exception {
        broker.plugin(new OrderContract());
        send("{\"id\": 1}");
        var rejection = assertThrows(ExecutionException.class, () -> send("{}"));
        assertEquals("the order has no id", rejection.getCause().getMessage());
    }

    @Test
    void bytesAreBookedByTopic(@TempDir Path dir) throws Exception {
        var audit = broker.plugin(new ByteAudit(), Map.of("audit.file", dir.resolve("audit.txt")));
        send("{\"id\": 1}");
        broker.sync();
        assertEquals(Map.of("orders", 77L), audit.totals());
        broker.resetRules(); // closes the observer, as the end of the test would
        assertEquals("orders=77", Files.readString(dir.resolve("audit.txt")).strip());
    }
}
