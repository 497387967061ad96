import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.lang.reflect.*;
import java.nio.channels.Selector;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.*;
import java.util.stream.*;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.security.oauthbearer.*;
import org.apache.kafka.common.serialization.*;
import org.slf4j.*;
import org.slf4j.helpers.*;

/**
 * Does each workflow's ordinary task with the user's release of Kafka's Java client. java.h has the protocol.
 *
 * <p>It runs from source, on Java 11 and with clients from 3.0 on. So it is one file, and uses newer APIs only by
 * reflection.
 */
public class Witness {
    static final PrintStream OUT = new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);
    static final Map<String, Job> JOBS = new ConcurrentHashMap<>();
    static final String CLIENT_ID = "kassay-java-", RELEASE = readRelease();

    public static void main(String[] args) throws Exception {
        Log.install();
        System.setErr(new PrintStream(OutputStream.nullOutputStream()));
        System.setOut(System.err);
        OUT.println("0 {\"release\": " + quote(RELEASE) + "}");
        OUT.println("0 end");
        new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().map(Job::new)
            .forEach(job -> job.start(new Thread(job::supervise)));
        Runtime.getRuntime().halt(0);
    }

    static String readRelease() {
        Properties properties = new Properties();
        try (InputStream file = Admin.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            if (file != null) properties.load(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties.getProperty("version", "unknown").trim();
    }

    static String quote(String text) {
        return '"' + text.replaceAll("\\p{Cntrl}+", " ").replaceAll("[\"\\\\]", "\\\\$0") + '"';
    }

    /**
     * The client's only logger. It gives each warning to the job that it names; the last one is the likeliest cause of
     * a stall. The debug messages are the only place where the client shows the versions that it has negotiated.
     */
    static class Log implements InvocationHandler {
        static final Pattern JOB = Pattern.compile("clientId=" + CLIENT_ID + "(\\d+).*?\\] (.*)");

        /** While slf4j initializes, it returns substitutes. Keeping it in that state works with any binding, or none. */
        static void install() throws ReflectiveOperationException {
            field(LoggerFactory.class, "INITIALIZATION_STATE").set(null, field(LoggerFactory.class,
                "ONGOING_INITIALIZATION").get(null));
            SubstituteLogger logger = (SubstituteLogger) LoggerFactory.getLogger("");
            logger.setDelegate(
                (Logger) Proxy.newProxyInstance(Log.class.getClassLoader(), new Class<?>[] {Logger.class}, new Log()));
            field(SubstituteLoggerFactory.class, "loggers").set(LoggerFactory.getILoggerFactory(),
                new ConcurrentHashMap<String, Logger>() {
                    @Override
                    public Logger get(Object name) { return logger; }
                });
        }

        static Field field(Class<?> type, String name) throws NoSuchFieldException {
            Field field = type.getDeclaredField(name);
            field.setAccessible(true);
            return field;
        }

        @Override
        public Object invoke(Object proxy, Method method, Object[] args) {
            if (method.getReturnType() == boolean.class) return !method.getName().equals("isTraceEnabled");
            if (args == null || !(args[0] instanceof String)) return null;
            Object[] values = args.length == 2 && args[1] instanceof Object[] ? (Object[]) args[1]
                : Arrays.copyOfRange(args, 1, args.length);
            Matcher named = JOB.matcher((String) args[0]);
            Job job = named.find() ? JOBS.get(named.group(1)) : null;
            if (job == null) return null;
            if (method.getName().equals("warn") || method.getName().equals("error"))
                job.warn(MessageFormatter.arrayFormat(named.group(2), values).getMessage());
            for (Object value : values) {
                if (value instanceof RequestHeader) job.noteSent((RequestHeader) value);
                if (value instanceof FetchResponse) job.noteFetched((FetchResponse) value);
            }
            return null;
        }
    }

    /** A wrong result that the client has returned without an error. */
    static class Wrong extends RuntimeException {
        final String kind;

        Wrong(String kind, String format, Object... values) {
            super(String.format(format, values));
            this.kind = kind;
        }
    }

    /** A shortcoming of the client or its settings, which says nothing about the broker. */
    static class Obstacle extends RuntimeException {
        Obstacle(String reason) {
            super(reason);
        }
    }

    /** One task, with its stages, its clients and its result. */
    static class Job {
        static final int MAX_TEXT = 600;

        final String number;
        final Map<String, String> values = new HashMap<>();
        final Deque<AutoCloseable> clients = new ArrayDeque<>();
        final Map<String, Short> versions = new TreeMap<>();
        volatile List<String> neededApis = List.of();
        volatile String stage = "start", warning = "", progress = "";
        volatile long stageStart = System.nanoTime();
        /** The Fetch responses without an error since the last one that had an error, and those with one. */
        volatile int servedFetches, failedFetches;
        boolean hasResult;

        Job(String line) {
            String[] words = line.split(" ");
            number = words[0];
            Arrays.stream(words).skip(1).map(word -> word.split("=", 2))
                .forEach(pair -> values.put(pair[0], new String(Base64.getDecoder().decode(pair[1]), UTF_8)));
        }

        void report(String members) {
            OUT.println(number + " {" + members + "}");
        }

        String shown(String text) {
            for (String secret : List.of("sasl.password", "token"))
                if (!values.getOrDefault(secret, "").isEmpty()) text = text.replace(values.get(secret), "[hidden]");
            return quote(text.substring(0, Math.min(text.length(), MAX_TEXT)));
        }

        void warn(String text) {
            warning = text;
            report("\"log\": " + shown(text));
        }

        /** Begins a stage. Its name completes "failed to ...". */
        void stage(String name) {
            stageStart = System.nanoTime();
            stage = name;
            progress = "";
            report("\"stage\": " + quote(name));
        }

        /** Names the APIs that the task cannot be done without. Its success says nothing about the others. */
        void sends(String apis) {
            neededApis = List.of(("Metadata " + apis).split(" "));
        }

        synchronized void noteSent(RequestHeader header) {
            String api = header.apiKey().name;
            if (hasResult || !neededApis.contains(api) || versions.getOrDefault(api, (short) -1) >= header.apiVersion())
                return;
            versions.put(api, header.apiVersion());
            report("\"versions\": " + versions.entrySet().stream().map(it -> quote(it.getKey()) + ": " + it.getValue())
                .collect(Collectors.joining(", ", "{", "}")));
        }

        synchronized void noteFetched(FetchResponse response) {
            boolean isServed = response.errorCounts().keySet().stream().allMatch(it -> it == Errors.NONE);
            servedFetches = isServed ? servedFetches + 1 : 0;
            failedFetches += isServed ? 0 : 1;
        }

        /** Names the workflow that is to blame for a failure from now on; "" for the task's own. */
        void blame(String workflow) {
            report("\"workflow\": " + (workflow.isEmpty() ? null : quote(workflow)));
        }

        synchronized void finish(String members) {
            if (!hasResult) report(members);
            hasResult = true;
        }

        /** Why the system denies this process the descriptors or the thread of one more client, or null. */
        static String findShortage() {
            try {
                Selector.open().close();
                new Thread().start();
                return null;
            } catch (IOException | OutOfMemoryError | LinkageError e) {
                return describe(e);
            }
        }

        static boolean isDeniedThread(Throwable thrown) {
            return thrown instanceof OutOfMemoryError && Arrays.stream(thrown.getStackTrace()).limit(1)
                .anyMatch(it -> it.getClassName().equals(Thread.class.getName()));
        }

        void starve(String shortage) {
            finish("\"starved\": true, \"obstacle\": " + shown(shortage));
        }

        /** Ends the job if the system denies it the thread. */
        boolean start(Thread thread) {
            try {
                thread.start();
                return true;
            } catch (OutOfMemoryError e) {
                starve(describe(e));
                end();
                return false;
            }
        }

        void end() {
            JOBS.remove(number);
            OUT.println(number + " end");
        }

        void fail(String text, String members) {
            String shortage = findShortage();
            if (shortage != null) starve(shortage);
            finish("\"failure\": " + shown(stage + ": " + text) + members);
        }

        void fail(Throwable thrown) {
            Throwable outer = thrown instanceof ExecutionException ? thrown.getCause() : thrown, root = outer;
            int code = 0;
            for (Throwable cause = outer; cause != null; cause = cause.getCause()) {
                root = cause;
                if (cause instanceof ApiException) code = Errors.forException(cause).code();
            }
            if (isDeniedThread(root)) starve(describe(root));
            if (thrown instanceof Obstacle) finish("\"obstacle\": " + shown(thrown.getMessage()));
            if (outer instanceof LinkageError)
                finish("\"obstacle\": " + shown("the class path of --java-client is incomplete: " + describe(outer)));
            if (thrown instanceof Wrong) fail(thrown.getMessage(), ", \"kind\": " + quote(((Wrong) thrown).kind));
            fail(describe(outer) + (root == outer ? "" : "; caused by " + describe(root)),
                String.format(", \"code\": %s, \"exception\": %s, \"timedOut\": %s", code,
                    quote(root.getClass().getSimpleName()), code == Errors.REQUEST_TIMED_OUT.code()));
        }

        static String describe(Throwable thrown) {
            return thrown.getClass().getSimpleName() + ": " + thrown.getMessage();
        }

        /** The outermost call into the client that a thread is in. */
        static String lastCall(Thread thread) {
            return Arrays.stream(thread.getStackTrace()).filter(it -> it.getClassName().startsWith("org.apache.kafka."))
                .map(it -> " in " + it.getClassName().replaceAll(".*\\.", "") + "." + it.getMethodName())
                .reduce("", (inner, outer) -> outer);
        }

        /** The client's own timeouts are longer than a stage, so a second thread watches the task. */
        void supervise() {
            long limit = Duration.ofMillis(Long.parseLong(values.get("stageMs"))).toNanos();
            Thread worker = new Thread(this::work);
            JOBS.put(number, this);
            if (!start(worker)) return;
            try {
                for (long left; worker.isAlive() && (left = stageStart + limit - System.nanoTime()) > 0;)
                    TimeUnit.NANOSECONDS.timedJoin(worker, left);
                fail("timed out" + lastCall(worker) + Stream.of(progress, warning).filter(it -> !it.isEmpty())
                    .map(it -> "; " + it).collect(Collectors.joining()), ", \"timedOut\": true");
                worker.interrupt();
                worker.join();
            } catch (InterruptedException e) {
                fail(e);
            }
            end();
        }

        void work() {
            try {
                Tasks tasks = new Tasks(this);
                tasks.run(values.get("application"));
                finish("\"taskDone\": true, \"records\": " + tasks.verified / tasks.partitionCount);
            } catch (Throwable thrown) {
                fail(thrown);
            }
            // An open client could create the topic again after the run has deleted it.
            for (AutoCloseable client : clients) {
                Thread.interrupted();
                try {
                    client.close();
                } catch (Exception ignored) {
                    // The task has its result.
                }
            }
        }

        /** Makes a client with the job's login and these names and values. `closer` gets it after the task. */
        <T> T open(Factory<T> factory, Closer<T> closer, Object... settings) {
            try {
                Map<String, Object> config = Login.config(values);
                config.put("client.id", CLIENT_ID + number);
                for (int i = 0; i < settings.length; i += 2) config.put((String) settings[i], settings[i + 1]);
                T client = factory.create(config);
                clients.push(() -> closer.close(client));
                return client;
            } catch (Exception e) {
                Throwable root = e;
                while (root.getCause() != null) root = root.getCause();
                if (isDeniedThread(root)) throw (OutOfMemoryError) root;
                throw new Obstacle("the Java client cannot use these settings: " + root.getMessage());
            }
        }
    }

    interface Factory<T> {
        T create(Map<String, Object> config) throws Exception;
    }

    interface Closer<T> {
        void close(T client) throws Exception;
    }

    /** Translates the login from librdkafka's properties, and supplies the kit's token for OAUTHBEARER. */
    public static class Login implements AuthenticateCallbackHandler {
        static final String MODULES = "org.apache.kafka.common.security.", EXTENSION = "extension.";
        Map<String, ?> job;

        static Map<String, Object> config(Map<String, String> job) throws IOException {
            Map<String, Object> config = new HashMap<>();
            config.put("bootstrap.servers", job.get("bootstrap.servers"));
            config.put("security.protocol", job.get("security.protocol").toUpperCase(Locale.ROOT));
            if (job.get("security.protocol").toUpperCase(Locale.ROOT).endsWith("SSL")) addTls(config, job);
            if (job.containsKey("sasl.mechanism")) addSasl(config, job);
            return config;
        }

        static void addTls(Map<String, Object> config, Map<String, String> job) throws IOException {
            String trusted = job.getOrDefault("ssl.ca.pem", "");
            Set<Path> seen = new HashSet<>();
            for (String place : job.containsKey("ssl.ca.location") ? new String[] {job.get("ssl.ca.location")}
                    : job.getOrDefault("systemCas", "").split(":")) {
                if (place.isEmpty() || !Files.exists(Path.of(place))) continue;
                for (Path file : Files.walk(Path.of(place), 1, FileVisitOption.FOLLOW_LINKS)
                        .filter(it -> Files.isRegularFile(it) && Files.isReadable(it)).collect(Collectors.toList()))
                    if (seen.add(file.toRealPath())) trusted += new String(Files.readAllBytes(file), UTF_8) + "\n";
            }
            if (!trusted.isEmpty())
                config.putAll(Map.of("ssl.truststore.type", "PEM", "ssl.truststore.certificates", trusted));
            if (job.containsKey("identity"))
                config.putAll(Map.of("ssl.keystore.type", "PEM", "ssl.keystore.key", job.get("identity"),
                    "ssl.keystore.certificate.chain", job.get("identity")));
            if (job.get("ssl.endpoint.identification.algorithm").equals("none"))
                config.put("ssl.endpoint.identification.algorithm", "");
        }

        static void addSasl(Map<String, Object> config, Map<String, String> job) {
            String mechanism = job.get("sasl.mechanism"), module = "oauthbearer.OAuthBearerLoginModule";
            StringBuilder options = new StringBuilder();
            if (mechanism.equals("OAUTHBEARER")) config.put("sasl.login.callback.handler.class", Login.class);
            else module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
            job.forEach((name, value) -> {
                if (name.matches("sasl\\.(username|password)|token|tokenauth") || name.startsWith(EXTENSION))
                    options.append(" ").append(name.replaceFirst("^sasl\\.", "")).append("=\"")
                        .append(value.replaceAll("[\"\\\\]", "\\\\$0").replace("\n", "\\n").replace("\r", "\\r"))
                        .append('"');
            });
            config.put("sasl.mechanism", mechanism);
            config.put("sasl.jaas.config", MODULES + module + " required" + options + ";");
        }

        @Override
        public void configure(Map<String, ?> config, String mechanism, List<AppConfigurationEntry> entries) {
            job = entries.get(0).getOptions();
        }

        @Override
        public void handle(Callback[] callbacks) {
            for (Callback callback : callbacks) {
                if (callback instanceof OAuthBearerTokenCallback) ((OAuthBearerTokenCallback) callback).token(token());
                else ((SaslExtensionsCallback) callback).extensions(new SaslExtensions(job.keySet().stream()
                    .filter(name -> name.startsWith(EXTENSION))
                    .collect(Collectors.toMap(it -> it.substring(EXTENSION.length()), it -> "" + job.get(it)))));
            }
        }

        OAuthBearerToken token() {
            return new OAuthBearerToken() {
                public String value() { return "" + job.get("token"); }
                public Set<String> scope() { return Set.of(); }
                public long lifetimeMs() { return System.currentTimeMillis() + Duration.ofHours(1).toMillis(); }
                public String principalName() { return "kassay"; }
                public Long startTimeMs() { return null; }
            };
        }

        @Override
        public void close() {}
    }

    /**
     * The tasks. Record k of partition p has the key "key-p-k" and the value "value-p-k". A case whose task only reads
     * has written RECORDS of them to each partition, TIMESTAMP_STEP_MS apart.
     */
    static class Tasks {
        static final int RECORDS = 4, BATCH = 2, TIMESTAMP_STEP_MS = 10;
        static final String GROUP_APIS = "FindCoordinator JoinGroup SyncGroup OffsetFetch";
        static final Duration POLL = Duration.ofMillis(50), NO_LIMIT = Duration.ofHours(1);

        final Job job;
        final String topic, id;
        final int partitionCount;
        int verified;

        Tasks(Job job) {
            this.job = job;
            topic = job.values.get("topic");
            id = job.values.get("id");
            partitionCount = Integer.parseInt(job.values.get("partitions"));
        }

        void run(String application) throws Exception {
            switch (application) {
                case "produce": produce(); break;
                case "idempotence": produce("enable.idempotence", true); break;
                case "consume": case "compaction": job.sends("Fetch"); readAll("consume the records", topic); break;
                case "seek": seek(); break;
                case "group": job.sends(GROUP_APIS + " Heartbeat LeaveGroup Fetch"); rebalance(); break;
                case "group-848":
                    requireApi("ConsumerGroupHeartbeat", "the consumer protocol of Kafka 4.0");
                    job.sends("FindCoordinator ConsumerGroupHeartbeat OffsetFetch Fetch");
                    rebalance("group.protocol", "consumer");
                    break;
                case "offsets": resume(); break;
                case "transactions": transact(); break;
                case "exactly-once": copy(); break;
                case "share": requireApi("ShareFetch", "the share consumer of Kafka 4.1"); share(); break;
                case "topic-admin": manageTopic(); break;
                case "config-admin": changeConfig(); break;
                case "group-admin": describeGroup(); break;
                case "read-behind": readBehind(); break;
                case "routing": findLeaders(); break;
                default: throw new Obstacle("the Java client has no task " + application);
            }
        }

        /** Version 0 of these APIs was a preview. Vendors number their releases in their own ways. */
        static void requireApi(String name, String feature) {
            if (Arrays.stream(ApiKeys.values()).noneMatch(api -> api.name.equals(name) && api.latestVersion() > 0))
                throw new Obstacle("the Java client " + RELEASE + " lacks " + feature);
        }

        // ---- clients and checks ----

        Admin admin() {
            return job.open(Admin::create, admin -> admin.close(Duration.ZERO));
        }

        Producer<String, String> producer(Object... settings) {
            return job.open(config -> new KafkaProducer<>(config, new StringSerializer(), new StringSerializer()),
                producer -> producer.close(Duration.ZERO), settings);
        }

        @SuppressWarnings("deprecation")
        Consumer<String, String> consumer(Object... settings) {
            return job.open(config -> {
                config.put("auto.offset.reset", "earliest");
                return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
            }, consumer -> consumer.close(Duration.ZERO), settings);
        }

        Consumer<String, String> member(Object... settings) {
            var member = consumer(Stream.concat(Stream.of("group.id", id), Stream.of(settings)).toArray());
            member.subscribe(List.of(topic));
            return member;
        }

        List<TopicPartition> partitions(String topic) {
            return IntStream.range(0, partitionCount).mapToObj(p -> new TopicPartition(topic, p))
                .collect(Collectors.toList());
        }

        <T> Map<TopicPartition, T> forAll(T value) {
            return partitions(topic).stream().collect(Collectors.toMap(partition -> partition, partition -> value));
        }

        static void expect(String kind, String subject, Object expected, Object actual) {
            if (!expected.equals(actual)) throw new Wrong(kind, "%s: expected %s, got %s", subject, expected, actual);
        }

        /** Repeats a read until the broker shows a change. */
        void await(String subject, Object expected, Callable<Object> read) throws Exception {
            for (;; Thread.sleep(POLL.toMillis())) {
                Object actual;
                try {
                    actual = read.call();
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) throw e;
                    actual = Job.describe(e.getCause());
                }
                if (expected.equals(actual)) return;
                job.progress = subject + ": expected " + expected + ", got " + actual;
            }
        }

        void write(Producer<String, String> producer, String topic, int first, int count) throws Exception {
            List<Future<RecordMetadata>> results = new ArrayList<>();
            for (int k = first; k < first + count; k++)
                for (int p = 0; p < partitionCount; p++)
                    results.add(producer.send(
                        new ProducerRecord<>(topic, p, "key-" + p + "-" + k, "value-" + p + "-" + k)));
            for (Future<RecordMetadata> result : results) result.get();
        }

        /** Writes for a task that is about something else. */
        void prepare(Producer<String, String> producer, int first, int count) throws Exception {
            job.blame("produce");
            write(producer, topic, first, count);
            job.blame("");
        }

        /** Polls until every partition has delivered exactly its records from `first` to before `end`. */
        void receive(Consumer<String, String> consumer, int first, int end) {
            int[] next = new int[partitionCount];
            Arrays.fill(next, first);
            for (int missing = (end - first) * partitionCount; missing > 0;) {
                job.progress = missing + " records have not arrived";
                for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
                    verify(record, next[record.partition()]++, end);
                    missing--;
                }
            }
        }

        /** One wrong key does not tell a lost record from a changed one, so the failure has no kind of its own. */
        void verify(ConsumerRecord<String, String> record, int number, int end) {
            String place = "the record at offset " + record.offset() + " of partition " + record.partition();
            String suffix = record.partition() + "-" + number;
            expect("", "the key of " + place, number < end ? "key-" + suffix : "no further record", record.key());
            expect("records-changed", "the value of " + place, "value-" + suffix, record.value());
            verified++;
        }

        void readAll(String stage, String topic, Object... settings) {
            job.stage(stage);
            Consumer<String, String> consumer = consumer(settings);
            consumer.assign(partitions(topic));
            partitions(topic).forEach(partition -> consumer.seek(partition, 0));
            receive(consumer, 0, RECORDS);
        }

        Map<TopicPartition, Long> committed(Consumer<String, String> consumer) {
            Map<TopicPartition, OffsetAndMetadata> found = consumer.committed(Set.copyOf(partitions(topic)));
            return partitions(topic).stream().collect(Collectors.toMap(partition -> partition,
                partition -> found.get(partition) == null ? -1 : found.get(partition).offset()));
        }

        // ---- one for each workflow ----

        void produce(Object... settings) throws Exception {
            job.sends("InitProducerId Produce Fetch");
            job.stage("produce with the default settings");
            Producer<String, String> producer = producer(settings);
            for (int first = 0; first < RECORDS; first += BATCH) write(producer, topic, first, BATCH);
            readAll("read the records back", topic);
        }

        void seek() {
            job.sends("ListOffsets");
            long time = Long.parseLong(job.values.get("timestamp")) + BATCH * TIMESTAMP_STEP_MS;
            job.stage("find the earliest and the latest offset");
            Consumer<String, String> consumer = consumer();
            expect("wrong-offset-lookup", "the earliest offsets", forAll(0L),
                consumer.beginningOffsets(partitions(topic)));
            expect("wrong-offset-lookup", "the latest offsets", forAll((long) RECORDS),
                consumer.endOffsets(partitions(topic)));
            job.stage("find the offset of a record's timestamp");
            Map<TopicPartition, Long> found = new HashMap<>();
            consumer.offsetsForTimes(forAll(time))
                .forEach((partition, it) -> found.put(partition, it == null ? -1 : it.offset()));
            expect("wrong-time-lookup", "the offsets", forAll((long) BATCH), found);
        }

        void rebalance(Object... settings) throws Exception {
            job.stage("join a new group and consume");
            Consumer<String, String> first = member(settings);
            receive(first, 0, RECORDS);
            job.stage("share the partitions with a second member");
            Consumer<String, String> second = member(settings);
            awaitBalance(List.of(first, second));
            job.stage("take over the partitions of a member that leaves");
            first.close();
            awaitBalance(List.of(second));
        }

        void awaitBalance(List<Consumer<String, String>> members) throws Exception {
            var all = IntStream.range(0, partitionCount).boxed().collect(Collectors.toList());
            int owners = Math.min(members.size(), partitionCount);
            await("the assigned partitions", all + ", with " + owners + " owners", () -> {
                members.forEach(member -> member.poll(POLL));
                return members.stream().flatMap(member -> member.assignment().stream()).map(TopicPartition::partition)
                    .sorted().collect(Collectors.toList())
                    + ", with " + members.stream().filter(member -> !member.assignment().isEmpty()).count() + " owners";
            });
        }

        void resume() {
            job.sends("FindCoordinator OffsetCommit OffsetFetch");
            job.stage("fetch the offsets of a group that has not committed any");
            Consumer<String, String> standalone = consumer("group.id", id, "enable.auto.commit", false);
            expect("wrong-committed-offset", "the committed offsets", forAll(-1L), committed(standalone));
            job.stage("commit offsets without joining the group");
            standalone.commitSync(forAll(new OffsetAndMetadata(BATCH)));
            expect("wrong-committed-offset", "the committed offsets", forAll((long) BATCH), committed(standalone));
            if (!Boolean.parseBoolean(job.values.get("hasGroups"))) return;
            job.stage("resume and commit as a member");
            Consumer<String, String> member = member();
            receive(member, BATCH, RECORDS);
            member.commitSync();
            expect("wrong-committed-offset", "the committed offsets", forAll((long) RECORDS), committed(standalone));
        }

        Producer<String, String> transactionalProducer() {
            job.stage("initialize transactions");
            Producer<String, String> producer = producer("transactional.id", id);
            producer.initTransactions();
            return producer;
        }

        void transact() throws Exception {
            job.sends("FindCoordinator InitProducerId Produce EndTxn Fetch");
            Producer<String, String> producer = transactionalProducer();
            job.stage("commit a transaction");
            for (int first = 0; first < RECORDS; first += BATCH) {
                producer.beginTransaction();
                write(producer, topic, first, BATCH);
                producer.commitTransaction();
            }
            readAll("consume with read_committed", topic, "isolation.level", "read_committed");
        }

        void copy() throws Exception {
            job.sends(GROUP_APIS + " InitProducerId Produce TxnOffsetCommit EndTxn Fetch");
            job.stage("join a new group and consume");
            Consumer<String, String> member = member("enable.auto.commit", false, "isolation.level", "read_committed");
            receive(member, 0, RECORDS);
            Producer<String, String> producer = transactionalProducer();
            job.stage("commit a transaction with consumed offsets and output records");
            for (int first = 0; first < RECORDS; first += BATCH) {
                producer.beginTransaction();
                write(producer, topic + "-out", first, BATCH);
                producer.sendOffsetsToTransaction(forAll(new OffsetAndMetadata(first + BATCH)), member.groupMetadata());
                producer.commitTransaction();
            }
            job.stage("fetch the committed offsets");
            await("the committed offsets", forAll((long) RECORDS), () -> committed(member));
            readAll("consume with read_committed", topic + "-out", "isolation.level", "read_committed");
        }

        /** A new share group starts at the log's end, so records are written until each partition delivers one. */
        void share() throws Exception {
            job.sends("FindCoordinator ShareGroupHeartbeat ShareFetch ShareAcknowledge");
            job.stage("join a new share group");
            AutoCloseable consumer = job.open(config -> (AutoCloseable) Class
                .forName("org.apache.kafka.clients.consumer.KafkaShareConsumer")
                .getConstructor(Map.class, Deserializer.class, Deserializer.class)
                .newInstance(config, new StringDeserializer(), new StringDeserializer()),
                it -> call(it, "close", Duration.class, Duration.ZERO), "group.id", id);
            call(consumer, "subscribe", Collection.class, List.of(topic));
            Producer<String, String> producer = producer("enable.idempotence", false);
            Map<Integer, Long> next = new HashMap<>();
            int end = 0;
            for (; next.size() < partitionCount; end++) {
                job.progress = (partitionCount - next.size()) + " partitions have delivered no record";
                prepare(producer, end, 1);
                pollShared(consumer, next, end + 1);
            }
            job.stage("consume and acknowledge each record once");
            prepare(producer, end, RECORDS);
            int last = end + RECORDS;
            await("the records have arrived", true, () -> {
                pollShared(consumer, next, last);
                return next.values().stream().allMatch(offset -> offset == last);
            });
        }

        @SuppressWarnings("unchecked")
        void pollShared(Object consumer, Map<Integer, Long> next, int end) throws Exception {
            for (var record : (ConsumerRecords<String, String>) call(consumer, "poll", Duration.class, POLL)) {
                verify(record, next.getOrDefault(record.partition(), record.offset()).intValue(), end);
                next.put(record.partition(), record.offset() + 1);
            }
            var results = (Map<?, Optional<Exception>>) call(consumer, "commitSync", Duration.class, NO_LIMIT);
            for (Optional<Exception> error : results.values())
                if (error.isPresent() && !(error.get() instanceof RetriableException)) throw error.get();
        }

        static Object call(Object target, String method, Class<?> type, Object argument) throws Exception {
            try {
                return target.getClass().getMethod(method, type).invoke(target, argument);
            } catch (InvocationTargetException e) {
                throw new ExecutionException(e.getCause());
            }
        }

        /** The getter of describeTopics() has another name before 3.1. */
        TopicDescription describe(Admin admin) throws Exception {
            DescribeTopicsResult result = admin.describeTopics(List.of(topic));
            boolean isNew = Arrays.stream(result.getClass().getMethods())
                .anyMatch(it -> it.getName().equals("allTopicNames"));
            Future<?> all = (Future<?>) result.getClass().getMethod(isNew ? "allTopicNames" : "all").invoke(result);
            return (TopicDescription) ((Map<?, ?>) all.get()).get(topic);
        }

        void manageTopic() throws Exception {
            job.sends("CreateTopics DeleteTopics");
            Map<String, String> configs = new HashMap<>();
            job.values.forEach((name, value) -> {
                if (name.startsWith("topic.")) configs.put(name.substring("topic.".length()), value);
            });
            job.stage("create a topic");
            Admin admin = admin();
            admin.createTopics(List.of(new NewTopic(topic, partitionCount, Short.parseShort(job.values.get("replicas")))
                .configs(configs))).all().get();
            await("the number of partitions", partitionCount, () -> describe(admin).partitions().size());
            if (Boolean.parseBoolean(job.values.get("keepsTopics"))) return;
            job.stage("delete the topic");
            admin.deleteTopics(List.of(topic)).all().get();
            await("the topic is listed", false, () -> admin.listTopics().names().get().contains(topic));
        }

        void changeConfig() throws Exception {
            job.sends("IncrementalAlterConfigs DescribeConfigs");
            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            ConfigEntry entry = new ConfigEntry("retention.ms", "86400001");
            job.stage("change a topic's config");
            Admin admin = admin();
            admin.incrementalAlterConfigs(Map.of(resource, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
                .all().get();
            job.stage("describe the changed config");
            await(entry.name(), entry.value(), () -> Optional.ofNullable(admin.describeConfigs(List.of(resource)).all()
                .get().get(resource).get(entry.name())).map(ConfigEntry::value).orElse("no value"));
        }

        @SuppressWarnings({"deprecation", "removal"})
        void describeGroup() throws Exception {
            job.sends(GROUP_APIS + " ListGroups DescribeGroups");
            job.stage("join a new group");
            awaitBalance(List.of(member()));
            job.stage("list the groups");
            Admin admin = admin();
            await("the group is listed", true,
                () -> admin.listConsumerGroups().all().get().stream().anyMatch(group -> group.groupId().equals(id)));
            job.stage("describe the group");
            await("the members' numbers of partitions", List.of(partitionCount),
                () -> admin.describeConsumerGroups(List.of(id)).all().get().get(id).members().stream()
                    .map(member -> member.assignment().topicPartitions().size()).collect(Collectors.toList()));
        }

        /** Reads one partition from its start, until a plain record behind an invalid batch; see behind.c. */
        void readBehind() {
            job.stage("read");
            int futile = Integer.parseInt(job.values.get("futileFetches")), exceptions = 0;
            long patience = Duration.ofMillis(Long.parseLong(job.values.get("stageMs"))).toNanos() * 9 / 10;
            Consumer<String, String> consumer = consumer();
            consumer.assign(List.of(new TopicPartition(topic, Integer.parseInt(job.values.get("partition")))));
            consumer.seekToBeginning(consumer.assignment());
            while (job.servedFetches <= futile) {
                if (job.failedFetches > Integer.parseInt(job.values.get("unservedFetches"))
                    || System.nanoTime() - job.stageStart > patience)
                    throw new Obstacle("Java did not get its Fetch requests served");
                try {
                    for (ConsumerRecord<String, String> record : consumer.poll(POLL))
                        if (job.values.get("plainValue").equals(record.value())) {
                            verified = Integer.parseInt(record.key()) * partitionCount;
                            return;
                        }
                } catch (RuntimeException e) {
                    if (e instanceof AuthorizationException || (job.servedFetches > 0 && ++exceptions > futile)) throw e;
                    job.report("\"lastError\": " + job.shown(Job.describe(e)));
                }
            }
            job.fail("no progress after " + futile + " Fetch requests" + (job.warning.isEmpty() ? "" : "; ")
                + job.warning, ", \"exception\": \"\"");
        }

        void findLeaders() throws Exception {
            job.sends("Produce");
            job.stage("list the topics");
            Admin admin = admin();
            await("the topic is listed", true, () -> admin.listTopics().names().get().contains(topic));
            job.stage("find the leader of each partition");
            Producer<String, String> producer = producer("enable.idempotence", false);
            await("the partitions with a leader", (long) partitionCount,
                () -> producer.partitionsFor(topic).stream().filter(it -> it.leader() != null).count());
            job.stage("reach the leader of each partition");
            prepare(producer, 0, 1);
        }
    }
}
