import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;

class TransactionTasks extends Tasks {
    static final Object[] READ_COMMITTED = {"isolation.level", "read_committed"};

    Producer<String, String> producer;

    @Override
    void run(String task) throws Exception {
        if (task.equals("ordinary")) job.sends("FindCoordinator InitProducerId Produce EndTxn Fetch");
        producer = initProducer(this, id);
        switch (task) {
            case "ordinary": transact(true); transact(true); readCommitted(log); break;
            case "abort": abort(); break;
            case "open": leaveOpen(); break;
            case "fenced-commit": fenceCommit(); break;
            case "fenced-write": fenceWrite(); break;
            case "mid-transaction": startInsideTransaction(); break;
            case "interleaved": interleave(); break;
            default: throw noSuchTask();
        }
    }

    static Producer<String, String> initProducer(Tasks tasks, String id) {
        tasks.job.stage("initialize transactions");
        Producer<String, String> producer = tasks.producer("transactional.id", id);
        producer.initTransactions();
        return producer;
    }

    /** Writes into an open transaction. The records count as uncommitted unless it is going to be committed. */
    static void write(Producer<String, String> producer, Records records, int count, boolean willCommit)
            throws Exception {
        records.uncommitted.set(records.count, records.count + count, !willCommit);
        records.write(producer, count);
    }

    static void begin(Producer<String, String> producer, Records records, boolean willCommit) throws Exception {
        producer.beginTransaction();
        write(producer, records, BATCH, willCommit);
    }

    static void end(Producer<String, String> producer, boolean commit) {
        if (commit) producer.commitTransaction();
        else producer.abortTransaction();
    }

    static void transact(Tasks tasks, Producer<String, String> producer, Records records, boolean commit)
            throws Exception {
        tasks.job.stage((commit ? "commit" : "abort") + " a transaction");
        begin(producer, records, commit);
        end(producer, commit);
    }

    void transact(boolean commit) throws Exception {
        transact(this, producer, log, commit);
    }

    void readCommitted(Records records) {
        read("consume with read_committed", records, 0, READ_COMMITTED);
    }

    static boolean isAccepted(Callable<?> request) throws Exception {
        try {
            request.call();
            return true;
        } catch (KafkaException | ExecutionException e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause())
                if (cause instanceof org.apache.kafka.common.errors.TimeoutException) throw e; // which is no rejection
            return false;
        }
    }

    void abort() throws Exception {
        for (boolean commit : List.of(true, false, true)) transact(commit);
        readCommitted(log);
        job.stage("consume with read_uncommitted");
        Cursor all = new Cursor(log, 0);
        all.readsUncommitted = true;
        all.receive(reader(log, 0));
    }

    void leaveOpen() throws Exception {
        transact(true);
        job.stage("write into an open transaction");
        begin(producer, log, false);
        job.stage("consume up to an open transaction");
        Cursor cursor = new Cursor(log, 0);
        Consumer<String, String> consumer = reader(log, 0, READ_COMMITTED);
        cursor.receive(consumer);
        cursor.poll(consumer);
        job.stage("receive the records once their transaction is committed");
        producer.commitTransaction();
        log.uncommitted.clear();
        cursor.receive(consumer);
    }

    /** Returns the old producer. */
    Producer<String, String> replace() throws Exception {
        Producer<String, String> old = producer;
        job.stage("replace a producer whose transaction is open");
        begin(old, log, false);
        producer = producer("transactional.id", id);
        producer.initTransactions();
        job.stage("fence the replaced producer");
        return old;
    }

    /** The old producer's commit must not commit the transaction of the new one. */
    void fenceCommit() throws Exception {
        Producer<String, String> old = replace();
        begin(producer, log, false);
        if (isAccepted(Executors.callable(old::commitTransaction)))
            throw new Witness.Wrong("zombie-write",
                "the old producer's commit succeeded, but should have been rejected");
        producer.abortTransaction();
        transact(true);
        readCommitted(log);
    }

    void fenceWrite() throws Exception {
        Producer<String, String> old = replace();
        log.uncommitted.set(log.count);
        if (isAccepted(() -> old.send(log.make(0, log.count++)).get()))
            throw new Witness.Wrong("zombie-write",
                "the old producer's record was acknowledged, but should have been rejected");
        transact(true);
        readCommitted(log);
    }

    /** The reader must learn of an aborted transaction that began before its first offset. */
    void startInsideTransaction() throws Exception {
        job.stage("abort a transaction");
        begin(producer, log, false);
        write(producer, log, BATCH, false);
        producer.abortTransaction();
        transact(true);
        read("consume from the middle of an aborted transaction", log, BATCH, READ_COMMITTED);
    }

    void interleave() throws Exception {
        job.report("\"hasSecondId\": true");
        Producer<String, String> committer = initProducer(this, id + "-2");
        job.stage("interleave two transactions");
        log.valueSize = LONG_VALUE;
        producer.beginTransaction();
        committer.beginTransaction();
        for (int round = 0; round < 3; round++) {
            write(producer, log, 1, false);
            write(committer, log, 1, true);
        }
        producer.abortTransaction();
        committer.commitTransaction();
        read("consume with read_committed and small fetches", log, 0,
            join(READ_COMMITTED, "max.partition.fetch.bytes", 4096));
    }
}

/** The topic is the input, and the second topic the output. */
class ExactlyOnceTasks extends TransactionTasks {
    Records output;
    Cursor input;
    Consumer<String, String> member;

    @Override
    void run(String task) throws Exception {
        if (task.equals("ordinary")) job.sends(GROUP_APIS + " InitProducerId Produce TxnOffsetCommit EndTxn Fetch");
        log.filled();
        output = new Records(secondTopic);
        input = resumed(0);
        member = joinGroup(input, READ_COMMITTED);
        job.blame("consumer-group");
        input.receive(member);
        job.blame("transactions");
        producer = initProducer(this, id);
        job.blame("");
        switch (task) {
            case "ordinary": copy(BATCH, true); copy(RECORDS, true); expectResult(RECORDS); break;
            case "abort": abortOffsets(); break;
            case "pending-offsets": awaitPendingOffsets(); break;
            case "departed-member": commitForDepartedMember(); break;
            default: throw noSuchTask();
        }
    }

    /** Leaves a batch of output and an offset of the input in an open transaction. */
    void process(int offset, boolean willCommit) throws Exception {
        job.stage((willCommit ? "commit" : "abort") + " a transaction with consumed offsets and output records");
        begin(producer, output, willCommit);
        producer.sendOffsetsToTransaction(forAll(new OffsetAndMetadata(offset)), member.groupMetadata());
    }

    void copy(int offset, boolean commit) throws Exception {
        process(offset, commit);
        end(producer, commit);
    }

    /** The consumer waits for an offset that is still pending. */
    void expectResult(long offset) {
        job.stage("fetch the committed offsets");
        expectCommitted(member, offset);
        readCommitted(output);
    }

    void replaceConsumer(int offset) {
        job.stage("replace the consumer");
        job.blame("consumer-group");
        member.close();
        member = member(READ_COMMITTED);
        input = resumed(offset);
        awaitBalance(input, List.of(member));
        job.blame("");
    }

    void abortOffsets() throws Exception {
        copy(BATCH, true);
        copy(RECORDS, false);
        expectResult(BATCH);
        replaceConsumer(BATCH);
        job.stage("resume after the last committed transaction");
        input.receive(member);
        copy(RECORDS, true);
        expectResult(RECORDS);
    }

    /** The new consumer must ask again until the transaction has ended, instead of processing its input twice. */
    void awaitPendingOffsets() throws Exception {
        process(RECORDS, true);
        job.stage("wait for the offsets of an open transaction");
        member.close();
        int asked = job.countSent("OffsetFetch");
        member = member(READ_COMMITTED);
        input = new Cursor(log, RECORDS).startedBy("unstable-offset");
        while (job.countSent("OffsetFetch") < asked + 2) input.poll(member);
        job.stage("resume after the last committed transaction");
        producer.commitTransaction();
        prepare(1);
        input.receive(member);
    }

    void commitForDepartedMember() throws Exception {
        copy(RECORDS, true);
        ConsumerGroupMetadata departed = member.groupMetadata();
        replaceConsumer(RECORDS);
        job.stage("fence the offsets of a member that has left");
        begin(producer, output, false);
        if (!isAccepted(Executors.callable(
            () -> producer.sendOffsetsToTransaction(forAll(new OffsetAndMetadata(1)), departed)))) {
            TransactionTasks.initProducer(this, id); // it aborts what the producer may be unable to
            expect("zombie-commit", "the committed offsets", forAll((long) RECORDS), committed(member));
            return;
        }
        producer.commitTransaction();
        throw new Witness.Wrong(committed(member).equals(forAll((long) RECORDS)) ? "" : "zombie-commit",
            "the offsets were accepted, but should have been rejected");
    }
}
