import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;

/**
 * The tasks of consumer-group and consumer-group-848. Where one cursor serves all members, a record that the group
 * reads twice or skips is a failure.
 */
class GroupTasks extends Tasks {
    final boolean isKip848;
    /** Members learn of a rebalance by their heartbeats. With KIP-848, the broker sets their interval. */
    Object[] protocol;
    Cursor cursor;

    GroupTasks(boolean isKip848) {
        this.isKip848 = isKip848;
        protocol = isKip848 ? new Object[] {"group.protocol", "consumer"} : new Object[] {"heartbeat.interval.ms", 200};
    }

    @Override
    void run(String task) throws Exception {
        if (isKip848) requireApi("ConsumerGroupHeartbeat", "the consumer protocol of Kafka 4.0");
        log.filled();
        cursor = resumed(0);
        switch (task) {
            case "ordinary": rebalance(); break;
            case "join": join(); break;
            case "leave": leave(); break;
            case "kill": kill(); break;
            case "static-member": restartStaticMember(); break;
            case "latest": startAtLatest(); break;
            case "change-subscription": changeSubscription(); break;
            case "busy-member": joinBesideBusyMember(); break;
            default: throw noSuchTask();
        }
    }

    @Override
    Consumer<String, String> member(Object... settings) {
        return super.member(join(protocol, settings));
    }

    Consumer<String, String> consumeAlone(Object... settings) {
        job.stage("join a new group and consume");
        Consumer<String, String> member = member(settings);
        cursor.receive(member);
        return member;
    }

    /** A broker may start a further rebalance; an application would then commit again. */
    void commit(List<Consumer<String, String>> members) {
        job.stage("commit the consumed offsets");
        job.blame("committed-offsets");
        for (Consumer<String, String> member : members)
            for (;; cursor.poll(member))
                try {
                    member.commitSync();
                    break;
                } catch (org.apache.kafka.common.errors.RebalanceInProgressException e) {
                    job.warn(Witness.Job.describe(e));
                }
        expectCommitted(members.get(0), log.count);
        job.blame("");
    }

    Consumer<String, String> consumeAndCommit(Object... settings) {
        Consumer<String, String> member = consumeAlone(settings);
        commit(List.of(member));
        return member;
    }

    Consumer<String, String> addMember(Consumer<String, String> first) {
        job.stage("share the partitions with a second member");
        Consumer<String, String> second = member();
        awaitBalance(cursor, List.of(first, second));
        return second;
    }

    void takeOver(Consumer<String, String> leaver, Consumer<String, String> heir) {
        job.stage("take over the partitions of a member that leaves");
        leaver.close();
        awaitBalance(cursor, List.of(heir));
    }

    void resume(Consumer<String, String> member) throws Exception {
        job.stage("resume at the offsets that the other member committed");
        prepare(1);
        cursor.receive(member);
    }

    void rebalance() {
        job.sends(isKip848 ? "FindCoordinator ConsumerGroupHeartbeat OffsetFetch Fetch"
            : GROUP_APIS + " Heartbeat LeaveGroup Fetch");
        protocol = join(isKip848 ? protocol : new Object[0], "enable.auto.commit", true);
        Consumer<String, String> first = consumeAlone();
        cursor = null; // a new owner may read records again
        takeOver(first, addMember(first));
    }

    void join() throws Exception {
        if (partitionCount == 1) throw new Witness.Obstacle("Java needs a topic with several partitions for this task");
        Consumer<String, String> first = consumeAndCommit();
        List<Consumer<String, String>> members = List.of(first, addMember(first));
        job.stage("consume with two members");
        prepare(1);
        while (cursor.missing() > 0) members.forEach(cursor::poll);
        commit(members);
    }

    void leave() throws Exception {
        Consumer<String, String> first = consumeAndCommit(), second = addMember(first);
        takeOver(first, second);
        resume(second);
    }

    /** The first member ends without LeaveGroup. Releases before 4.1 have a setting for that, later ones an option. */
    void kill() throws Exception {
        var first = consumeAndCommit("session.timeout.ms", number("sessionMs"), "internal.leave.group.on.close", false);
        Consumer<String, String> second = addMember(first);
        job.stage("take over the partitions of a member that was killed");
        try {
            Class<?> options = Class.forName("org.apache.kafka.clients.consumer.CloseOptions");
            Class<?> operation = Class.forName(options.getName() + "$GroupMembershipOperation");
            call(first, "close", options.getMethod("groupMembershipOperation", operation)
                .invoke(null, operation.getField("REMAIN_IN_GROUP").get(null)));
        } catch (ClassNotFoundException e) {
            first.close();
        }
        awaitBalance(cursor, List.of(second));
        resume(second);
    }

    /** A static member does not leave when it is closed. */
    void restartStaticMember() throws Exception {
        Consumer<String, String> member = consumeAndCommit("group.instance.id", id);
        job.stage("get the partitions back after a restart");
        member.close();
        member = member("group.instance.id", id);
        awaitBalance(cursor, List.of(member));
        resume(member);
    }

    void startAtLatest() throws Exception {
        job.stage("start at the end without a committed offset");
        cursor = resumed(RECORDS);
        Consumer<String, String> member = member("auto.offset.reset", "latest");
        awaitBalance(cursor, List.of(member));
        partitions(topic).forEach(member::position);
        job.stage("receive only the new records");
        prepare(1);
        cursor.receive(member);
    }

    void changeSubscription() {
        Consumer<String, String> member = consumeAlone();
        job.stage("get the partitions of another topic");
        topic = secondTopic;
        member.subscribe(List.of(topic));
        awaitBalance(null, List.of(member));
    }

    /** The first member does not poll for a few heartbeats, so it cannot have given up a partition. */
    void joinBesideBusyMember() {
        String join = isKip848 ? "ConsumerGroupHeartbeat" : "JoinGroup", heartbeat = isKip848 ? join : "Heartbeat";
        protocol = join(protocol, "max.poll.interval.ms", 60000); // the group waits that long for a member
        Consumer<String, String> busy = consumeAlone();
        job.stage("wait for a member that is busy");
        int joins = job.countSent(join), end = Integer.MAX_VALUE;
        Consumer<String, String> second = member();
        while (job.countSent(heartbeat) < end && job.stageShare() < 0.5) {
            second.poll(POLL);
            if (!Collections.disjoint(second.assignment(), busy.assignment()))
                throw new Witness.Wrong("two-owners", "the new member got a partition that the busy member still has");
            if (job.countSent(join) > joins) end = Math.min(end, job.countSent(heartbeat) + (isKip848 ? 4 : 10));
        }
        job.stage("share the partitions with a second member");
        awaitBalance(null, List.of(busy, second));
    }
}

class OffsetTasks extends Tasks {
    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": commitAndResume(); break;
            case "metadata": commitMetadata(); break;
            case "recreated-topic": forgetDeletedTopic(); break;
            default: throw noSuchTask();
        }
    }

    void commitAndResume() {
        job.sends("FindCoordinator OffsetCommit OffsetFetch");
        job.stage("fetch the offsets of a group that has not committed any");
        Consumer<String, String> standalone = groupConsumer();
        expectCommitted(standalone, -1);
        job.stage("commit offsets without joining the group");
        standalone.commitSync(forAll(new OffsetAndMetadata(BATCH)));
        expectCommitted(standalone, BATCH);
        if (!flag("hasGroups")) return;
        log.filled();
        Cursor cursor = resumed(BATCH);
        Consumer<String, String> member = joinGroup(cursor);
        job.stage("resume and commit as a member");
        cursor.receive(member);
        member.commitSync();
        expectCommitted(standalone, RECORDS);
    }

    void commitMetadata() {
        var commit = new OffsetAndMetadata(1, Optional.of(3), "checkpoint");
        job.stage("commit offsets with metadata");
        Consumer<String, String> consumer = groupConsumer();
        consumer.commitSync(forAll(commit));
        job.stage("fetch the metadata of the committed offsets");
        Map<TopicPartition, OffsetAndMetadata> stored = consumer.committed(Set.copyOf(partitions(topic)));
        for (TopicPartition partition : partitions(topic)) {
            OffsetAndMetadata found = stored.get(partition);
            expect("the metadata", commit.metadata(), found == null ? null : found.metadata());
            if (job.hasSent("OffsetCommit", 6) && job.hasSent("OffsetFetch", 5))
                expect("the leader epoch", commit.leaderEpoch(), found.leaderEpoch());
        }
    }

    void forgetDeletedTopic() throws Exception {
        Consumer<String, String> consumer = storeOffset(BATCH);
        job.blame("topic-admin");
        TopicAdminTasks.recreate(this);
        job.blame("");
        job.stage("find no offsets for a recreated topic");
        await("the offsets are gone", true,
            () -> committed(consumer).equals(forAll(-1L)) || job.stageShare() > ProduceTasks.PATIENCE);
        expectCommitted(consumer, -1);
    }
}
