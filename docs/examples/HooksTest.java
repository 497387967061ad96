import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import kassay.junit.FakeBroker;
import kassay.junit.KafkaRecord;
import kassay.junit.UpgradeException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A validator, an observer and a config rule in Java. */
class HooksTest {
    @RegisterExtension
    final FakeBroker broker = new FakeBroker("--metadata-version", "4.1")
            .configRules("topic", "retention.ms", "{\"4.2\": {\"atLeast\": 60000}}");

    void send(String order) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", broker.bootstrap());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", order)).get();
        }
    }

    @Test
    void anOrderNeedsAnId() throws Exception {
        broker.validator(record -> record.text().contains("\"id\"") ? null : "the order has no id");
        send("{\"id\": 1}");
        var rejected = assertThrows(ExecutionException.class, () -> send("{}"));
        assertTrue(rejected.getMessage().contains("the order has no id"));
    }

    @Test
    void anObserverSeesEachOrder() throws Exception {
        var accepted = new ArrayList<KafkaRecord>();
        broker.observer(exchange -> accepted.addAll(exchange.produced()));
        send("{\"id\": 1}");
        broker.sync();
        assertEquals(List.of("{\"id\": 1}"), accepted.stream().map(KafkaRecord::text).toList());
    }

    @Test
    void aShortRetentionStopsTheUpgrade() throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
            var orders = new NewTopic("orders", 1, (short) 1).configs(Map.of("retention.ms", "1000")); // legal at 4.1
            admin.createTopics(List.of(orders)).all().get();
            var stopped = assertThrows(UpgradeException.class, () -> broker.upgrade("4.3"));
            assertEquals("INVALID_CONFIG", stopped.code());
            assertTrue(stopped.getMessage().contains("topic orders retention.ms=1000"));
            var topic = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
            var correction = new AlterConfigOp(new ConfigEntry("retention.ms", "60000"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(topic, List.of(correction))).all().get();
            broker.upgrade("4.3");
        }
    }
}
