// Usage: java -cp 'KAFKA/libs/*' AbortedAfterMove.java HOST:PORT, on a cluster of at least two brokers.
// Exits with 1 if a read_committed consumer receives aborted records after their partition has moved.
//
// The cause has three parts:
// 1. A follower appends a fetched chunk at once, and registers all its transactions before it completes any. For each
//    one that it completes, ProducerStateManager.lastStableOffset passes over every open transaction of the same
//    producer, not just that one. If producer A aborts twice and then B begins, the .txnindex entry of A's first
//    transaction gets B's first offset as its last stable offset, which is too high.
// 2. TransactionIndex.collectAbortedTxns stops at the first entry whose last stable offset reaches the end of the
//    Fetch. A Fetch that ends inside A's second transaction therefore does not list it as aborted.
// 3. The end of a Fetch is rounded up to an entry of the offset index. Followers used to write one entry for each
//    chunk, which mostly hid the bug: Kafka 3.5.2 writes the same wrong entry, but delivered no aborted record. Since
//    KAFKA-806, in 3.9.1 and 4.0.1, they index batch by batch.
//
// A likely fix, which has not been tried, is to pass over only the transaction with the same first offset.
// KAFKA-17754 has the same symptom and another cause.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

public class AbortedAfterMove {
    static final String TOPIC = "aborted-after-move-" + UUID.randomUUID();
    static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    static String bootstrap;

    public static void main(String[] args) throws Exception {
        bootstrap = args[0];
        List<Long> received;
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap));
                var a = producer("a");
                var b = producer("b")) {
            var brokers = admin.describeCluster().nodes().get().stream().map(Node::id).toList();
            admin.createTopics(List.of(new NewTopic(TOPIC, Map.of(0, brokers.subList(0, 1))))).all().get();
            abort(a, 1);
            abort(a, 6);
            abort(b, 1);
            System.out.println("aborted records received before the move: " + read());

            var target = Optional.of(new NewPartitionReassignment(brokers.subList(1, 2)));
            admin.alterPartitionReassignments(Map.of(PARTITION, target)).all().get();
            do {
                Thread.sleep(1000);
            } while (!admin.listPartitionReassignments(Set.of(PARTITION)).reassignments().get().isEmpty());
            received = read();
            System.out.println("aborted records received after the move: " + received);
            admin.deleteTopics(List.of(TOPIC)).all().get();
        }
        System.exit(received.isEmpty() ? 0 : 1);
    }

    static Producer<String, String> producer(String name) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", TOPIC + name);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    // Each record is a batch that is large enough to get an entry in the offset index.
    static void abort(Producer<String, String> producer, int records) throws Exception {
        producer.beginTransaction();
        for (int i = 0; i < records; i++) {
            producer.send(new ProducerRecord<>(TOPIC, "x".repeat(10_000))).get();
        }
        producer.abortTransaction();
    }

    // The first Fetch ends inside the second transaction.
    static List<Long> read() {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed",
                "max.partition.fetch.bytes", 35_000);
        var offsets = new ArrayList<Long>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            long end = consumer.endOffsets(List.of(PARTITION)).get(PARTITION);
            while (consumer.position(PARTITION) < end) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
            }
        }
        return offsets;
    }
}
