import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.serialization.*;

/**
 * What the tasks share. Each subclass has those of one workflow, under the names of librdkafka's.
 *
 * <p>Record k of partition p has the key "key-p-k" and the value "value-p-k", unless its shape is the task's subject.
 * A case whose task begins with records has written RECORDS of them to each partition, in batches of BATCH and
 * TIMESTAMP_STEP_MS apart. Counts of records are for each partition.
 */
abstract class Tasks {
    static final int RECORDS = 4, BATCH = 2, TIMESTAMP_STEP_MS = 10, LONG_VALUE = 1500, DEFAULT_BATCH_BYTES = 16384;
    static final String GROUP_APIS = "FindCoordinator JoinGroup SyncGroup OffsetFetch";
    static final Duration POLL = Duration.ofMillis(100), NO_LIMIT = Duration.ofHours(1);

    Witness.Job job;
    String topic, secondTopic, id;
    int partitionCount, verified;
    Records log;
    private Admin admin;
    private Producer<String, String> preparer;

    static Tasks of(String application) {
        switch (application) {
            case "produce": return new ProduceTasks();
            case "idempotence": return new IdempotenceTasks();
            case "consume": case "compaction": return new ConsumeTasks();
            case "seek": return new SeekTasks();
            case "read-behind": return new ReadBehind();
            case "routing": return new RoutingTasks();
            case "group": return new GroupTasks(false);
            case "group-848": return new GroupTasks(true);
            case "offsets": return new OffsetTasks();
            case "share": return new ShareTasks();
            case "transactions": return new TransactionTasks();
            case "exactly-once": return new ExactlyOnceTasks();
            case "topic-admin": return new TopicAdminTasks();
            case "config-admin": return new ConfigAdminTasks();
            case "group-admin": return new GroupAdminTasks();
            default: throw noSuchTask();
        }
    }

    static RuntimeException noSuchTask() {
        return new Witness.Obstacle("the Java client has no such task");
    }

    void start(Witness.Job job) throws Exception {
        this.job = job;
        topic = job.values.get("topic");
        secondTopic = topic + "-out";
        id = job.values.get("id");
        partitionCount = number("partitions");
        log = new Records(topic);
        run(job.values.get("task"));
    }

    abstract void run(String task) throws Exception;

    int number(String name) {
        return Integer.parseInt(job.values.get(name));
    }

    boolean flag(String name) {
        return Boolean.parseBoolean(job.values.get(name));
    }

    /** Version 0 of these APIs was a preview. Vendors number their releases in their own ways. */
    static void requireApi(String name, String feature) {
        if (Arrays.stream(ApiKeys.values()).noneMatch(api -> api.name.equals(name) && api.latestVersion() > 0))
            throw new Witness.Obstacle("the Java client " + Witness.RELEASE + " lacks " + feature);
    }

    static boolean hasMethod(Object target, String name) {
        return Arrays.stream(target.getClass().getMethods()).anyMatch(it -> it.getName().equals(name));
    }

    /** Calls a method that some releases lack. */
    static Object call(Object target, String name, Object... arguments) throws Exception {
        for (Method method : target.getClass().getMethods()) {
            Class<?>[] types = method.getParameterTypes();
            if (!method.getName().equals(name) || types.length != arguments.length
                || !IntStream.range(0, types.length).allMatch(i -> types[i].isInstance(arguments[i]))) continue;
            try {
                return method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw new ExecutionException(e.getCause());
            }
        }
        throw new NoSuchMethodError(name);
    }

    static Object[] join(Object[] first, Object... second) {
        return Stream.concat(Stream.of(first), Stream.of(second)).toArray();
    }

    // ---- clients ----

    Admin admin() {
        return admin != null ? admin : (admin = job.open(Admin::create, it -> it.close(Duration.ZERO)));
    }

    Producer<String, String> producer(Object... settings) {
        return job.open(config -> {
            config.put("batch.size", Math.min(DEFAULT_BATCH_BYTES, number("batchBytes")));
            return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        }, producer -> producer.close(Duration.ZERO), settings);
    }

    @SuppressWarnings("deprecation")
    Consumer<String, String> consumer(Object... settings) {
        return job.open(config -> {
            config.putIfAbsent("auto.offset.reset", "earliest");
            return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        }, consumer -> consumer.close(Duration.ZERO), settings);
    }

    /** A consumer without a group, at this offset of every partition. */
    Consumer<String, String> reader(Records records, long offset, Object... settings) {
        Consumer<String, String> consumer = consumer(settings);
        consumer.assign(partitions(records.topic));
        for (TopicPartition partition : consumer.assignment()) consumer.seek(partition, offset);
        return consumer;
    }

    /** A consumer of the task's group that commits only when it is told to. */
    Consumer<String, String> groupConsumer(Object... settings) {
        return consumer(join(new Object[] {"group.id", id, "enable.auto.commit", false}, settings));
    }

    Consumer<String, String> member(Object... settings) {
        Consumer<String, String> member = groupConsumer(settings);
        member.subscribe(List.of(topic));
        return member;
    }

    /** Returns a member that has all partitions, for a task of another workflow. The cursor may be null. */
    Consumer<String, String> joinGroup(Cursor cursor, Object... settings) {
        job.stage("join a new group");
        job.blame("consumer-group");
        Consumer<String, String> member = member(settings);
        awaitBalance(cursor, List.of(member));
        job.blame("");
        return member;
    }

    // ---- checks ----

    List<TopicPartition> partitions(String topic) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (int p = 0; p < partitionCount; p++) partitions.add(new TopicPartition(topic, p));
        return partitions;
    }

    <T> Map<TopicPartition, T> forAll(T value) {
        Map<TopicPartition, T> values = new HashMap<>();
        for (TopicPartition partition : partitions(topic)) values.put(partition, value);
        return values;
    }

    static void expect(String kind, String subject, Object expected, Object actual) {
        if (!Objects.equals(expected, actual))
            throw new Witness.Wrong(kind, "%s: expected %s, got %s", subject, expected, actual);
    }

    static void expect(String subject, Object expected, Object actual) {
        expect("", subject, expected, actual);
    }

    /** Repeats a read until the broker shows a change. */
    void await(String subject, Object expected, Callable<Object> read) throws Exception {
        for (;; Thread.sleep(POLL.toMillis())) {
            Object actual;
            try {
                actual = read.call();
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) throw e;
                actual = Witness.Job.describe(e.getCause());
            }
            if (expected.equals(actual)) return;
            job.progress = subject + ": expected " + expected + ", got " + actual;
        }
    }

    /** Polls the members until each partition has one owner, and as many members as possible have one. */
    void awaitBalance(Cursor cursor, List<Consumer<String, String>> members) {
        for (;;) {
            List<TopicPartition> owned = new ArrayList<>();
            int owners = 0;
            for (Consumer<String, String> member : members) {
                owned.addAll(member.assignment());
                owners += member.assignment().isEmpty() ? 0 : 1;
            }
            if (owned.size() == partitionCount && owned.containsAll(partitions(topic))
                && owners == Math.min(members.size(), partitionCount)) return;
            job.progress = "the assigned partitions are " + owned + ", with " + owners + " owners";
            for (Consumer<String, String> member : members) {
                ConsumerRecords<String, String> polled = member.poll(POLL);
                if (cursor != null) polled.forEach(cursor::verify);
            }
        }
    }

    Map<TopicPartition, Long> committed(Consumer<String, String> consumer) {
        Map<TopicPartition, Long> offsets = forAll(-1L);
        consumer.committed(Set.copyOf(partitions(topic))).forEach((partition, found) -> {
            if (found != null) offsets.put(partition, found.offset());
        });
        return offsets;
    }

    void expectCommitted(Consumer<String, String> consumer, long offset) {
        expect("wrong-committed-offset", "the committed offsets", forAll(offset), committed(consumer));
    }

    /** Commits without joining the group, for a task of another workflow. Returns the consumer. */
    Consumer<String, String> storeOffset(long offset) {
        job.stage("commit offsets without joining the group");
        job.blame("committed-offsets");
        Consumer<String, String> consumer = groupConsumer();
        consumer.commitSync(forAll(new OffsetAndMetadata(offset)));
        expectCommitted(consumer, offset);
        job.blame("");
        return consumer;
    }

    // ---- records ----

    /** Writes for a task that is about something else. */
    void prepare(int count) throws Exception {
        job.blame("produce");
        if (preparer == null) preparer = producer("enable.idempotence", false);
        for (int k = 0; k < count; k++) log.write(preparer, 1);
        job.blame("");
    }

    /** Writes the first records, for a task that deletes them or needs other values than its case writes. */
    void fill() throws Exception {
        job.stage("produce the test records");
        prepare(RECORDS);
    }

    /** The records of a topic. */
    class Records {
        final String topic;
        /** Those whose transaction is aborted or open. */
        final BitSet uncommitted = new BitSet();
        /** The name of the task whose subject the records are, or "". */
        String shape = "";
        int count, valueSize;
        /** The timestamp of record 0, or null for the time of writing. */
        Long epoch;

        Records(String topic) {
            this.topic = topic;
        }

        /** Counts the records that the case has written. */
        Records filled() {
            count = RECORDS;
            return this;
        }

        /** Null, empty and an ordinary text in turn. */
        String odd(int k, String ordinary) {
            return k % 3 == 0 ? null : k % 3 == 1 ? "" : ordinary;
        }

        ProducerRecord<String, String> make(int p, int k) {
            String key = "key-" + p + "-" + k, value = "value-" + p + "-" + k;
            if (valueSize > 0) value = value.repeat(valueSize / value.length());
            var record = new ProducerRecord<>(topic, p, epoch == null ? null : epoch + k * TIMESTAMP_STEP_MS,
                shape.equals("keys") ? odd(k, key) : key, shape.equals("null-values") ? odd(k, value) : value);
            if (shape.equals("headers"))
                record.headers().add("number", key.getBytes(UTF_8)).add("null", null).add("empty", new byte[0])
                    .add("number", value.getBytes(UTF_8));
            return record;
        }

        /** Writes further records, and returns their metadata. */
        List<RecordMetadata> write(Producer<String, String> producer, int more) throws Exception {
            List<Future<RecordMetadata>> futures = new ArrayList<>();
            for (int end = count + more; count < end; count++)
                for (int p = 0; p < partitionCount; p++) futures.add(producer.send(make(p, count)));
            List<RecordMetadata> results = new ArrayList<>();
            for (Future<RecordMetadata> future : futures) results.add(future.get());
            return results;
        }
    }

    /** The progress of one reader, or of a whole group, through the records. */
    class Cursor {
        final Records records;
        final int[] next = new int[partitionCount];
        final long[] lastOffset = new long[partitionCount];
        /** If the broker chooses the first offset: the kind of a wrong choice. */
        String wrongStart = "";
        boolean readsUncommitted;

        Cursor(Records records, int first) {
            this.records = records;
            Arrays.fill(next, first);
            Arrays.fill(lastOffset, -1);
        }

        Cursor startedBy(String wrongStart) {
            this.wrongStart = wrongStart;
            return this;
        }

        boolean isExpected(int k) {
            return readsUncommitted || !records.uncommitted.get(k);
        }

        int missing() {
            int missing = 0;
            for (int first : next)
                for (int k = first; k < records.count; k++) missing += isExpected(k) ? 1 : 0;
            return missing;
        }

        void poll(Consumer<String, String> consumer) {
            job.progress = missing() + " records have not arrived";
            consumer.poll(POLL).forEach(this::verify);
        }

        /** Polls until every partition has delivered exactly its remaining records. */
        void receive(Consumer<String, String> consumer) {
            while (missing() > 0) poll(consumer);
        }

        void verify(ConsumerRecord<String, String> record) {
            int p = record.partition();
            while (next[p] < records.count && !isExpected(next[p])) next[p]++;
            ProducerRecord<String, String> sent = records.make(p, next[p]);
            boolean hasKey = Objects.equals(sent.key(), record.key());
            boolean hasValue = Objects.equals(sent.value(), record.value());
            if (next[p] >= records.count || !hasKey || !hasValue) {
                checkIdentity(record);
                if (next[p] < records.count && (hasKey || hasValue)) throw changed(record, hasKey ? "value" : "key");
                throw new Witness.Wrong("", "%s was never written", place(record));
            }
            if (records.shape.equals("headers") && !Arrays.equals(sent.headers().toArray(), record.headers().toArray()))
                throw changed(record, "headers");
            if (records.shape.equals("timestamps") && record.timestampType().name.equals("CreateTime")
                && record.timestamp() != sent.timestamp()) throw changed(record, "timestamp");
            lastOffset[p] = record.offset();
            next[p]++;
            verified++;
        }

        /** Fails if the record is another one that was written to its partition. */
        void checkIdentity(ConsumerRecord<String, String> record) {
            int p = record.partition();
            for (int k = 0; k < records.count; k++) {
                ProducerRecord<String, String> sent = records.make(p, k);
                if (k == next[p] || !(records.shape.equals("keys") ? sent.value().equals(record.value())
                    : sent.key().equals(record.key()))) continue;
                if (!isExpected(k))
                    throw new Witness.Wrong("uncommitted-records", "%s is uncommitted, but was delivered",
                        place(record));
                boolean isFirst = lastOffset[p] < 0;
                String kind = !wrongStart.isEmpty() && record.offset() == k && (isFirst || k < next[p]) ? wrongStart
                    : k > next[p] ? "records-lost"
                    : !isFirst && record.offset() > lastOffset[p] ? "records-duplicated" : "";
                throw new Witness.Wrong(kind, "%s is record %d, but record %d was due", place(record), k, next[p]);
            }
        }

        String place(ConsumerRecord<String, String> record) {
            return "the record at offset " + record.offset() + " of partition " + record.partition();
        }

        Witness.Wrong changed(ConsumerRecord<String, String> record, String field) {
            return new Witness.Wrong("records-changed", "%s was consumed with a change to its %s", place(record), field)
                .in(field);
        }
    }

    /** The cursor of a group that has committed this offset. */
    Cursor resumed(int offset) {
        return new Cursor(log, offset).startedBy("wrong-committed-offset");
    }

    /** Reads from an offset that is also the number of its record. */
    void read(String stage, Records records, int offset, Object... settings) {
        job.stage(stage);
        new Cursor(records, offset).receive(reader(records, offset, settings));
    }
}
