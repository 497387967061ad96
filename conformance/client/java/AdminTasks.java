import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.quota.ClientQuotaFilter;

// The tasks that use the admin API.

class TopicAdminTasks extends Tasks {
    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": manage(); break;
            case "describe": describeNewTopic(); break;
            case "exists": createExistingTopic(); break;
            case "grow": grow(); break;
            case "trim": trimAndRead(); break;
            case "recreate": recreateAndRead(); break;
            default: throw noSuchTask();
        }
    }

    /** The getter of describeTopics() has another name before 3.1. */
    static TopicDescription describe(Tasks tasks) throws Exception {
        Object result = tasks.admin().describeTopics(List.of(tasks.topic));
        Future<?> all = (Future<?>) call(result, hasMethod(result, "allTopicNames") ? "allTopicNames" : "all");
        return (TopicDescription) ((Map<?, ?>) all.get()).get(tasks.topic);
    }

    static CreateTopicsResult create(Tasks tasks, Map<String, String> ownConfigs) throws Exception {
        Map<String, String> configs = new HashMap<>();
        tasks.job.values.forEach((name, value) -> {
            if (name.startsWith("topic.")) configs.put(name.substring("topic.".length()), value);
        });
        configs.putAll(ownConfigs);
        NewTopic topic = new NewTopic(tasks.topic, tasks.partitionCount, (short) tasks.number("replicas"));
        CreateTopicsResult result = tasks.admin().createTopics(List.of(topic.configs(configs)));
        result.all().get();
        tasks.await("the number of partitions", tasks.partitionCount, () -> describe(tasks).partitions().size());
        return result;
    }

    /** Returns false if the topic already exists. */
    static boolean tryToCreate(Tasks tasks) throws Exception {
        try {
            create(tasks, Map.of());
            return true;
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof TopicExistsException)) throw e;
            tasks.job.progress = Witness.Job.describe(e.getCause());
            return false;
        }
    }

    static void delete(Tasks tasks) throws Exception {
        tasks.job.stage("delete the topic");
        tasks.admin().deleteTopics(List.of(tasks.topic)).all().get();
        tasks.await("the topic is listed", false, () -> tasks.admin().listTopics().names().get().contains(tasks.topic));
    }

    /** With ZooKeeper, a topic leaves Metadata before its name is free. */
    static void recreate(Tasks tasks) throws Exception {
        if (tasks.flag("keepsTopics"))
            throw new Witness.Obstacle(
                "Java cannot delete the topic, because the broker does not allow topic deletion");
        delete(tasks);
        tasks.job.stage("create a topic");
        while (!tryToCreate(tasks)) Thread.sleep(POLL.toMillis());
        tasks.job.noteRecreation();
    }

    /** Deletes the first batch. */
    static void trim(Tasks tasks) throws Exception {
        tasks.job.stage("delete the first records");
        var starts = tasks.admin().deleteRecords(tasks.forAll(RecordsToDelete.beforeOffset(BATCH))).lowWatermarks();
        for (var start : starts.values()) expect("the new start of the log", (long) BATCH, start.get().lowWatermark());
    }

    void manage() throws Exception {
        job.sends("CreateTopics DeleteTopics");
        job.stage("create a topic");
        create(this, Map.of());
        if (!flag("keepsTopics")) delete(this);
    }

    void describeNewTopic() throws Exception {
        job.stage("create a topic");
        CreateTopicsResult created = create(this, Map.of(ConfigAdminTasks.CONFIG, ConfigAdminTasks.VALUE));
        int replicas = number("replicas");
        job.stage("describe the topic");
        if (job.hasSent("CreateTopics", 5)) {
            ConfigEntry entry = created.config(topic).get().get(ConfigAdminTasks.CONFIG);
            expect("the reported partitions and replicas", List.of(partitionCount, replicas),
                List.of(created.numPartitions(topic).get(), created.replicationFactor(topic).get()));
            expect("the reported config", ConfigAdminTasks.VALUE + " from DYNAMIC_TOPIC_CONFIG",
                entry == null ? null : entry.value() + " from " + entry.source());
        }
        await("the replicas, and those in sync", Set.of(List.of(replicas, replicas)), () -> describe(this).partitions()
            .stream().map(it -> List.of(it.replicas().size(), it.isr().size())).collect(Collectors.toSet()));
        if (!job.hasSent("CreateTopics", 7) || !job.hasSent("Metadata", 10)) return;
        expect("the topic has an id", true, !Uuid.ZERO_UUID.equals(created.topicId(topic).get()));
        await("the topic id", created.topicId(topic).get(), () -> describe(this).topicId());
    }

    void createExistingTopic() throws Exception {
        job.stage("create a topic that already exists");
        if (tryToCreate(this))
            throw new Witness.Wrong("", "expected TopicExistsException, but the creation succeeded");
    }

    void grow() throws Exception {
        job.stage("add a partition");
        admin().createPartitions(Map.of(topic, NewPartitions.increaseTo(partitionCount + 1))).all().get();
        await("the number of partitions", partitionCount + 1, () -> describe(this).partitions().size());
    }

    void trimAndRead() throws Exception {
        fill();
        trim(this);
        job.stage("consume the remaining records");
        Consumer<String, String> consumer = consumer();
        consumer.assign(partitions(topic));
        new Cursor(log, BATCH).receive(consumer);
    }

    /** The new records are fewer than the old ones, which are the same otherwise. */
    void recreateAndRead() throws Exception {
        fill();
        recreate(this);
        log.count = 0;
        job.stage("produce to the new topic");
        log.write(producer("enable.idempotence", false), 1);
        read("consume only the records of the new topic", log, 0);
    }
}

class ConfigAdminTasks extends Tasks {
    static final String CONFIG = "retention.ms", VALUE = "86400001";

    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": change(); break;
            case "describe": describeSource(); break;
            case "quotas": listQuotas(); break;
            default: throw noSuchTask();
        }
    }

    ConfigResource resource() {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    Optional<ConfigEntry> describe(boolean withSynonyms) throws Exception {
        var options = new DescribeConfigsOptions().includeSynonyms(withSynonyms);
        return Optional.ofNullable(
            admin().describeConfigs(List.of(resource()), options).all().get().get(resource()).get(CONFIG));
    }

    void change() throws Exception {
        job.sends("IncrementalAlterConfigs DescribeConfigs");
        job.stage("change a topic's config");
        var operation = new AlterConfigOp(new ConfigEntry(CONFIG, VALUE), AlterConfigOp.OpType.SET);
        admin().incrementalAlterConfigs(Map.of(resource(), List.of(operation))).all().get();
        job.stage("describe the changed config");
        await(CONFIG, VALUE, () -> describe(false).map(ConfigEntry::value).orElse("no value"));
    }

    /** The case has set the config for its topic. */
    void describeSource() throws Exception {
        job.stage("describe the source of a topic's config");
        await(CONFIG + " is described", true, () -> describe(true).isPresent());
        ConfigEntry entry = describe(true).orElseThrow();
        expect("the source", ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG, entry.source());
        expect("the first synonym", List.of(CONFIG, "" + entry.value(), entry.source()), entry.synonyms().stream()
            .map(it -> List.of(it.name(), "" + it.value(), it.source())).findFirst().orElse(null));
        if (job.hasSent("DescribeConfigs", 3)) expect("the type", ConfigEntry.ConfigType.LONG, entry.type());
    }

    void listQuotas() throws Exception {
        job.stage("list the client quotas");
        admin().describeClientQuotas(ClientQuotaFilter.all()).entities().get();
    }
}

@SuppressWarnings({"deprecation", "removal"})
class GroupAdminTasks extends Tasks {
    @Override
    void run(String task) throws Exception {
        switch (task) {
            case "ordinary": listAndDescribe(); break;
            case "describe": describeMember(); break;
            case "delete": delete(); break;
            case "reset": reset(); break;
            case "reset-active": resetActiveGroup(); break;
            case "remove-member": removeStaticMember(); break;
            default: throw noSuchTask();
        }
    }

    Optional<ConsumerGroupListing> listing() throws Exception {
        return admin().listConsumerGroups().all().get().stream().filter(it -> it.groupId().equals(id)).findAny();
    }

    ConsumerGroupDescription describe() throws Exception {
        return admin().describeConsumerGroups(List.of(id)).all().get().get(id);
    }

    void listAndDescribe() throws Exception {
        job.sends(GROUP_APIS + " ListGroups DescribeGroups");
        joinGroup(null);
        job.stage("list the groups");
        await("the group is listed", true, () -> listing().isPresent());
        job.stage("describe the group");
        await("the members' numbers of partitions", List.of(partitionCount), () -> describe().members().stream()
            .map(member -> member.assignment().topicPartitions().size()).collect(Collectors.toList()));
    }

    void describeMember() throws Exception {
        Consumer<String, String> consumer = joinGroup(null);
        job.stage("describe the group");
        ConsumerGroupDescription group = describe();
        expect("the state and the assignor", "Stable range", group.state() + " " + group.partitionAssignor());
        expect("the number of members", 1, group.members().size());
        MemberDescription member = group.members().iterator().next();
        expect("the member id", consumer.groupMetadata().memberId(), member.consumerId());
        expect("the client id", Witness.CLIENT_ID + job.number, member.clientId());
        expect("the member has a host", true, !member.host().isEmpty());
        job.stage("list the group with its state");
        ConsumerGroupListing listed = listing().orElseThrow(() -> new Witness.Wrong("", "the group is not listed"));
        expect("the group lacks a protocol type", false, listed.isSimpleConsumerGroup());
        if (job.hasSent("ListGroups", 4)) expect("the state", "Optional[Stable]", "" + listed.state());
        if (job.hasSent("ListGroups", 5)) expect("the type", "Optional[Classic]", "" + call(listed, "type"));
    }

    void delete() throws Exception {
        storeOffset(BATCH);
        job.stage("delete the empty group");
        admin().deleteConsumerGroups(List.of(id)).all().get();
        await("the group is listed", false, () -> listing().isPresent());
    }

    Object resetOffsets() throws Exception {
        return admin().alterConsumerGroupOffsets(id, forAll(new OffsetAndMetadata(1))).all().get();
    }

    void reset() throws Exception {
        Consumer<String, String> consumer = storeOffset(BATCH);
        job.stage("reset the offsets of an empty group");
        resetOffsets();
        expectCommitted(consumer, 1);
    }

    void resetActiveGroup() throws Exception {
        Consumer<String, String> consumer = storeOffset(0);
        joinGroup(null);
        job.stage("keep the offsets of a group that has a member");
        TransactionTasks.isAccepted(this::resetOffsets);
        expectCommitted(consumer, 0);
    }

    void removeStaticMember() throws Exception {
        joinGroup(null, "group.instance.id", id).close();
        job.stage("remove a static member");
        admin().removeMembersFromConsumerGroup(id,
            new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove(id)))).all().get();
        await("the number of members", 0, () -> describe().members().size());
    }
}
