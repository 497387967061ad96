import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.*;

// The tasks that write and read without groups or transactions.

class ProduceTasks extends Tasks {
    static final Map<String, String> CODEC_CLASSES = Map.of("gzip", "java.util.zip.Deflater",
        "snappy", "org.xerial.snappy.Snappy", "lz4", "net.jpountz.lz4.LZ4Factory",
        "zstd", "com.github.luben.zstd.Zstd");
    static final int OVERHEAD = 512;
    /** The share of a stage after which records that a partition ends without are lost. */
    static final double PATIENCE = 0.9;

    final List<RecordMetadata> reports = new ArrayList<>();

    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": job.sends("InitProducerId Produce Fetch"); produce(); break;
            case "keys": case "null-values": case "headers": log.shape = task; produce(); break;
            case "timestamps": log.shape = task; useOwnTimestamps(); produce(); break;
            case "record-metadata": checkMetadata(); break;
            case "append-time": checkAppendTime(); break;
            case "acks-1": produce("acks", "1", "enable.idempotence", false); checkOffsets(); break;
            case "acks-0": produce("acks", "0", "enable.idempotence", false); break;
            case "gzip": case "snappy": case "lz4": case "zstd": compress(task); break;
            case "large-record": produceLargeRecord(); break;
            default: throw noSuchTask();
        }
    }

    void useOwnTimestamps() {
        log.epoch = System.currentTimeMillis() - TimeUnit.MINUTES.toMillis(1);
    }

    void write(Object... settings) throws Exception {
        job.stage("produce with " + (settings.length == 0 ? "the default settings" : settings[0] + "=" + settings[1]));
        Producer<String, String> producer = producer(settings);
        while (log.count < RECORDS) reports.addAll(log.write(producer, BATCH));
    }

    void produce(Object... settings) throws Exception {
        write(settings);
        readBack();
    }

    void readBack() {
        job.stage("read the records back");
        Cursor cursor = new Cursor(log, 0);
        Consumer<String, String> consumer = reader(log, 0);
        while (cursor.missing() > 0) {
            cursor.poll(consumer);
            if (job.stageShare() > PATIENCE) checkStored(cursor, consumer);
        }
    }

    void checkStored(Cursor cursor, Consumer<String, String> consumer) {
        boolean lacksAcks = job.values.get("task").equals("acks-0");
        int total = log.count * partitionCount;
        for (TopicPartition partition : partitions(topic)) {
            if (cursor.next[partition.partition()] == log.count || consumer.currentLag(partition).orElse(-1) != 0)
                continue;
            if (lacksAcks && cursor.missing() == total)
                throw new Witness.Wrong("records-lost", "no record with acks=0 was stored");
            throw new Witness.Wrong("records-lost", "%d of %d %s were not stored", cursor.missing(), total,
                lacksAcks ? "records with acks=0" : "acknowledged records");
        }
    }

    void checkOffsets() {
        job.stage("report the offsets of produced records");
        for (int i = 0; i < reports.size(); i++)
            if (reports.get(i).offset() != i / partitionCount)
                throw new Witness.Wrong("wrong-value", "a record was acknowledged at offset %d instead of %d",
                    reports.get(i).offset(), i / partitionCount).in("baseOffset");
    }

    void checkMetadata() throws Exception {
        useOwnTimestamps();
        produce();
        checkOffsets();
        checkReportedTimes();
    }

    /** Returns a record whose timestamp is that of its metadata, as are those of all others. */
    ConsumerRecord<String, String> checkReportedTimes() {
        job.stage("report the timestamps of produced records");
        Consumer<String, String> consumer = reader(log, 0);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        while (records.size() < reports.size()) consumer.poll(POLL).forEach(records::add);
        for (ConsumerRecord<String, String> record : records)
            expect("the timestamp in a record's metadata", record.timestamp(),
                reports.get((int) record.offset() * partitionCount + record.partition()).timestamp());
        return records.get(0);
    }

    void checkAppendTime() throws Exception {
        useOwnTimestamps();
        produce();
        ConsumerRecord<String, String> first = checkReportedTimes();
        expect("the timestamp type", "LogAppendTime", first.timestampType().name);
        expect("the record has the producer's timestamp", false, first.timestamp() == log.epoch);
    }

    void compress(String codec) throws Exception {
        if (ClassLoader.getSystemResource(CODEC_CLASSES.get(codec).replace('.', '/') + ".class") == null)
            throw new Witness.Obstacle("the class path of --java-client lacks the library for " + codec);
        log.valueSize = LONG_VALUE;
        produce("compression.type", codec);
        checkOffsets();
    }

    void produceLargeRecord() throws Exception {
        job.stage("produce a record near the size limit");
        log.valueSize = number("batchBytes") - OVERHEAD;
        log.write(producer(), 1);
        readBack();
    }
}

class IdempotenceTasks extends ProduceTasks {
    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": job.sends("InitProducerId Produce Fetch"); produceIdempotently(1); break;
            case "two-producers": produceIdempotently(2); break;
            default: throw noSuchTask();
        }
    }

    /** The producers take turns. */
    void produceIdempotently(int count) throws Exception {
        job.stage(count == 1 ? "produce with the default settings" : "produce with two idempotent producers");
        List<Producer<String, String>> producers = new ArrayList<>();
        while (producers.size() < count) producers.add(producer("enable.idempotence", true));
        for (int round = 0; round < 2; round++)
            for (Producer<String, String> producer : producers) reports.addAll(log.write(producer, BATCH));
        readBack();
    }
}

class ConsumeTasks extends Tasks {
    static final long FAR_OFFSET = 1000000;

    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": job.sends("Fetch"); read("consume the records", log.filled(), 0); break;
            case "mid-batch": read("consume from the middle of a batch", log.filled(), 1); break;
            case "small-fetches": fetchLittle(); break;
            case "new-records": awaitNewRecords(); break;
            case "beyond-end": startBeyondEnd(); break;
            case "lag": checkLag("read_uncommitted"); checkLag("read_committed"); break;
            default: throw noSuchTask();
        }
    }

    void fetchLittle() throws Exception {
        log.valueSize = LONG_VALUE;
        fill();
        read("consume batches that are larger than the fetch size limit", log, 0, "max.partition.fetch.bytes",
            LONG_VALUE / 2);
        read("consume with a fetch size limit that falls inside a batch", log, 0, "max.partition.fetch.bytes",
            LONG_VALUE * 3 / 2, "fetch.max.bytes", LONG_VALUE * 3);
    }

    void awaitNewRecords() throws Exception {
        job.stage("consume the records");
        Cursor cursor = new Cursor(log.filled(), 0);
        Consumer<String, String> consumer = reader(log, 0);
        cursor.receive(consumer);
        for (int count = 2; count > 0; count--) {
            job.stage("receive new records");
            prepare(count);
            cursor.receive(consumer);
        }
    }

    void startBeyondEnd() {
        job.stage("learn that an offset is beyond the end");
        Consumer<String, String> consumer = reader(log, FAR_OFFSET, "auto.offset.reset", "none");
        try {
            while (true) expect("the number of records", 0, consumer.poll(POLL).count());
        } catch (org.apache.kafka.clients.consumer.OffsetOutOfRangeException expected) {
            // An application would now choose another offset.
        }
    }

    void checkLag(String isolation) {
        job.stage("report no lag at the end of a topic, with " + isolation);
        Consumer<String, String> consumer = reader(log.filled(), 0, "isolation.level", isolation);
        new Cursor(log, 0).receive(consumer);
        for (TopicPartition partition : partitions(topic))
            expect("the lag", 0L, consumer.currentLag(partition).orElse(-1));
    }
}

class SeekTasks extends Tasks {
    Consumer<String, String> consumer;

    @Override
    void run(String task) throws Exception {
        if (!task.equals("after-trim")) log.filled();
        consumer = consumer();
        switch (task) {
            case "ordinary": seek(); break;
            case "between-records": seekBetweenRecords(); break;
            case "found-timestamp": checkFoundTimestamp(); break;
            case "tail": readTail(); break;
            case "out-of-range": reset("an out-of-range", ConsumeTasks.FAR_OFFSET, 0); break;
            case "after-trim": seekAfterTrim(); break;
            default: throw noSuchTask();
        }
    }

    long timeOf(int k) {
        if (flag("setsTimestamps"))
            throw new Witness.Obstacle("Java cannot choose timestamps, because the topics have LogAppendTime");
        return Long.parseLong(job.values.get("timestamp")) + k * TIMESTAMP_STEP_MS;
    }

    void expectRange(long earliest) {
        job.stage("find the earliest and the latest offset");
        expect("wrong-offset-lookup", "the earliest offsets", forAll(earliest),
            consumer.beginningOffsets(partitions(topic)));
        expect("wrong-offset-lookup", "the latest offsets", forAll((long) RECORDS),
            consumer.endOffsets(partitions(topic)));
    }

    void expectOffsetAt(String what, long time, long offset) {
        job.stage("find the offset of " + what);
        Map<TopicPartition, Long> found = new HashMap<>();
        consumer.offsetsForTimes(forAll(time))
            .forEach((partition, it) -> found.put(partition, it == null ? -1 : it.offset()));
        expect("wrong-time-lookup", "the offsets", forAll(offset), found);
    }

    void seek() {
        job.sends("ListOffsets");
        expectRange(0);
        if (!flag("setsTimestamps")) expectOffsetAt("a record's timestamp", timeOf(BATCH), BATCH);
    }

    void seekBetweenRecords() {
        expectOffsetAt("a time between two records", timeOf(BATCH) + 1, BATCH + 1);
        expectOffsetAt("a time after the last record", timeOf(RECORDS), -1);
    }

    void checkFoundTimestamp() {
        job.stage("report the timestamp and the leader epoch of a found record");
        for (OffsetAndTimestamp found : consumer.offsetsForTimes(forAll(timeOf(0) - 1)).values()) {
            expect("the timestamp", timeOf(0), found == null ? null : found.timestamp());
            if (job.hasSent("ListOffsets", 4)) expect("it has a leader epoch", true, found.leaderEpoch().isPresent());
        }
    }

    void readTail() {
        job.stage("consume the last records");
        consumer.assign(partitions(topic));
        consumer.seekToEnd(partitions(topic));
        for (TopicPartition partition : partitions(topic)) {
            expect("wrong-offset-lookup", "the position at the end", (long) RECORDS, consumer.position(partition));
            consumer.seek(partition, RECORDS - BATCH);
        }
        new Cursor(log, RECORDS - BATCH).receive(consumer);
    }

    void reset(String what, long offset, int earliest) {
        job.stage("reset " + what + " position to the earliest offset");
        new Cursor(log, earliest).startedBy("wrong-offset-lookup").receive(reader(log, offset));
    }

    void seekAfterTrim() throws Exception {
        fill();
        job.blame("topic-admin");
        TopicAdminTasks.trim(this);
        job.blame("");
        expectRange(BATCH);
        reset("a deleted", 0, BATCH);
    }
}

/** Reads one partition from its start, until a plain record behind an invalid batch; see behind.c. */
class ReadBehind extends Tasks {
    @Override
    void run(String task) {
        job.stage("read");
        job.sends("");
        int futile = number("futileFetches"), exceptions = 0;
        Consumer<String, String> consumer = consumer();
        consumer.assign(List.of(new TopicPartition(topic, number("partition"))));
        consumer.seekToBeginning(consumer.assignment());
        while (job.servedFetches <= futile) {
            if (job.failedFetches > number("unservedFetches") || job.stageShare() > ProduceTasks.PATIENCE)
                throw new Witness.Obstacle("Java did not get its Fetch requests served");
            try {
                for (ConsumerRecord<String, String> record : consumer.poll(POLL))
                    if (job.values.get("plainValue").equals(record.value())) {
                        verified = Integer.parseInt(record.key());
                        return;
                    }
            } catch (RuntimeException e) {
                if (e instanceof AuthorizationException || (job.servedFetches > 0 && ++exceptions > futile)) throw e;
                job.report("\"lastError\": " + job.shown(Witness.Job.describe(e)));
            }
        }
        job.fail("no progress after " + futile + " Fetch requests" + (job.warning.isEmpty() ? "" : "; ") + job.warning,
            ", \"exception\": \"\"");
    }
}

class RoutingTasks extends Tasks {
    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": findLeaders(); break;
            case "coordinator": findCoordinator(); break;
            default: throw noSuchTask();
        }
    }

    void findLeaders() throws Exception {
        job.sends("Produce");
        job.stage("list the topics");
        await("the topic is listed", true, () -> admin().listTopics().names().get().contains(topic));
        job.stage("find the leader of each partition");
        Producer<String, String> producer = producer("enable.idempotence", false);
        await("the partitions with a leader", (long) partitionCount,
            () -> producer.partitionsFor(topic).stream().filter(it -> it.leader() != null).count());
        job.stage("reach the leader of each partition");
        prepare(1);
    }

    /** Any response of the coordinator will do. */
    void findCoordinator() throws Exception {
        job.stage("reach the coordinator of a group");
        try {
            admin().deleteConsumerGroups(List.of(id)).all().get();
        } catch (ExecutionException e) {
            if (job.countSent("DeleteGroups") == 0 || e.getCause() instanceof RetriableException) throw e;
        }
    }
}
