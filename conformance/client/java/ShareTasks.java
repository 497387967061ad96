import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.*;

/** The tasks of share-group. The case of a further task has made the group start at the earliest offset. */
class ShareTasks extends Tasks {
    static final String CONSUMERS = "org.apache.kafka.clients.consumer.";
    /** No lock expires this early; the case needs that. */
    static final long LOCK_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How often each record has been delivered, by its key. */
    final Map<String, Integer> deliveries = new HashMap<>();

    @Override
    void run(String task) throws Exception {
        requireApi("ShareFetch", "the share consumer of Kafka 4.1");
        switch (task) {
            case "ordinary": consume(); break;
            case "reject": reject(); break;
            case "release": release(); break;
            case "two-members": joinBesideHolder(); break;
            case "restart": restart(); break;
            case "read-committed": readCommitted(); break;
            default: throw noSuchTask();
        }
    }

    AutoCloseable subscribe(String mode) throws Exception {
        AutoCloseable consumer = job.open(config -> (AutoCloseable) Class.forName(CONSUMERS + "KafkaShareConsumer")
            .getConstructor(Map.class, Deserializer.class, Deserializer.class)
            .newInstance(config, new StringDeserializer(), new StringDeserializer()),
            it -> call(it, "close", Duration.ZERO), "group.id", id, "share.acknowledgement.mode", mode);
        call(consumer, "subscribe", List.of(topic));
        return consumer;
    }

    @SuppressWarnings("unchecked")
    static ConsumerRecords<String, String> poll(Object consumer) throws Exception {
        return (ConsumerRecords<String, String>) call(consumer, "poll", POLL);
    }

    @SuppressWarnings("unchecked")
    static void commit(Object consumer) throws Exception {
        for (var error : ((Map<?, Optional<Exception>>) call(consumer, "commitSync", NO_LIMIT)).values())
            if (error.isPresent() && !(error.get() instanceof RetriableException)) throw error.get();
    }

    /** A new share group starts at the log's end, so records are written until each partition delivers one. */
    void consume() throws Exception {
        job.sends("FindCoordinator ShareGroupHeartbeat ShareFetch ShareAcknowledge");
        job.stage("join a new share group");
        Object consumer = subscribe("implicit");
        Cursor cursor = new Cursor(log, 0);
        Set<Integer> begun = new HashSet<>();
        while (begun.size() < partitionCount) {
            job.progress = (partitionCount - begun.size()) + " partitions have delivered no record";
            prepare(1);
            for (var record : poll(consumer)) {
                if (begun.add(record.partition())) cursor.next[record.partition()] = (int) record.offset();
                cursor.verify(record);
            }
            commit(consumer);
        }
        job.stage("consume and acknowledge each record once");
        prepare(RECORDS);
        while (cursor.missing() > 0) {
            job.progress = cursor.missing() + " records have not arrived";
            poll(consumer).forEach(cursor::verify);
            commit(consumer);
        }
    }

    /**
     * Polls until each committed record has been delivered, and a released one twice. Its first delivery gets this
     * acknowledgement, and its second is accepted.
     */
    void receive(Object consumer, String acknowledgement) throws Exception {
        int times = acknowledgement.equals("RELEASE") ? 2 : 1;
        int total = (log.count - log.uncommitted.cardinality()) * partitionCount * times;
        for (int missing; (missing = total - deliveries.values().stream().mapToInt(it -> it).sum()) > 0;) {
            job.progress = missing + " deliveries are missing";
            for (var record : poll(consumer)) {
                int count = deliveries.merge(record.key(), 1, Integer::sum);
                if (log.uncommitted.get(Integer.parseInt(record.key().replaceAll(".*-", ""))))
                    throw new Witness.Wrong("share-uncommitted", "the aborted %s was delivered", record.key());
                if (count > times)
                    throw new Witness.Wrong("share-redelivered", "the acknowledged %s was delivered again",
                        record.key());
                call(consumer, "acknowledge", record, Class.forName(CONSUMERS + "AcknowledgeType")
                    .getField(count == 1 ? acknowledgement : "ACCEPT").get(null));
                verified++;
            }
            commit(consumer);
        }
    }

    AutoCloseable acknowledgeAll(String stage, String acknowledgement) throws Exception {
        job.stage(stage);
        AutoCloseable consumer = subscribe("explicit");
        receive(consumer, acknowledgement);
        return consumer;
    }

    /** A broker delivers returned records before newer ones. */
    void reject() throws Exception {
        log.filled();
        Object consumer = acknowledgeAll("reject the records", "REJECT");
        job.stage("receive only new records");
        prepare(1);
        receive(consumer, "ACCEPT");
    }

    void release() throws Exception {
        log.filled();
        acknowledgeAll("release the records and receive them again", "RELEASE");
    }

    void restart() throws Exception {
        log.filled();
        acknowledgeAll("accept the records", "ACCEPT").close();
        prepare(1);
        acknowledgeAll("receive only new records after a restart", "ACCEPT");
    }

    void readCommitted() throws Exception {
        job.blame("transactions");
        Producer<String, String> producer = TransactionTasks.initProducer(this, id);
        TransactionTasks.transact(this, producer, log, false);
        TransactionTasks.transact(this, producer, log, true);
        job.blame("");
        acknowledgeAll("receive only committed records", "ACCEPT");
    }

    /** The first member does not poll again, as while it processes its records. */
    void joinBesideHolder() throws Exception {
        log.filled();
        job.stage("acquire records");
        Object holder = subscribe("implicit");
        Set<String> held = new HashSet<>();
        long acquired = 0;
        while (held.isEmpty()) {
            acquired = System.nanoTime();
            poll(holder).forEach(record -> held.add(record.key()));
        }
        job.stage("receive other records as a second member");
        prepare(1);
        Object second = subscribe("implicit");
        for (boolean hasNew = false; !hasNew;)
            for (var record : poll(second)) {
                if (held.contains(record.key()) && System.nanoTime() - acquired < LOCK_NANOS)
                    throw new Witness.Wrong("share-lock-ignored", "both members have acquired %s", record.key());
                hasNew |= record.offset() >= RECORDS;
            }
    }
}
