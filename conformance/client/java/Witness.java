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
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.security.oauthbearer.*;
import org.slf4j.*;
import org.slf4j.helpers.*;

/**
 * Does the tasks with the user's release of Kafka's Java client. java.h has the protocol.
 *
 * <p>It runs from source, on Java 11 and with clients from 3.0 on. So the files of this folder are joined into one, and
 * they use newer APIs only by reflection.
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
                if (value instanceof RequestHeader && named.group(2).startsWith("Sending"))
                    job.noteSent((RequestHeader) value);
                if (value instanceof FetchResponse) job.noteFetched((FetchResponse) value);
            }
            return null;
        }
    }

    /** A wrong result that the client has returned without an error. */
    static class Wrong extends RuntimeException {
        final String kind;
        String field = "";

        Wrong(String kind, String format, Object... values) {
            super(String.format(format, values));
            this.kind = kind;
        }

        Wrong in(String field) {
            this.field = field;
            return this;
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
        final Map<String, Integer> requestCounts = new HashMap<>();
        /** Or null for all. */
        volatile List<String> neededApis;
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
        synchronized void stage(String name) {
            stageStart = System.nanoTime();
            stage = name;
            progress = "";
            if (!hasResult) report("\"stage\": " + quote(name));
        }

        /** Names the APIs that the task cannot be done without. Its success says nothing about the others. */
        void sends(String apis) {
            neededApis = List.of(("Metadata " + apis).split(" "));
        }

        /** The share of the stage's time that has passed. */
        double stageShare() {
            return (System.nanoTime() - stageStart) / 1e6 / Long.parseLong(values.get("stageMs"));
        }

        synchronized int countSent(String api) {
            return requestCounts.getOrDefault(api, 0);
        }

        /** Whether a request had at least this version, so that its response has the fields of that. */
        synchronized boolean hasSent(String api, int version) {
            return versions.getOrDefault(api, (short) -1) >= version;
        }

        synchronized void noteSent(RequestHeader header) {
            String api = header.apiKey().name;
            if (hasResult) return;
            requestCounts.merge(api, 1, Integer::sum);
            report("\"sent\": {\"api\": " + quote(api) + ", \"version\": " + header.apiVersion() + "}");
            if ((neededApis != null && !neededApis.contains(api)) || hasSent(api, header.apiVersion())) return;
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
        synchronized void blame(String workflow) {
            if (!hasResult) report("\"workflow\": " + (workflow.isEmpty() ? null : quote(workflow)));
        }

        synchronized void noteRecreation() {
            if (!hasResult) report("\"recreated\": true");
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
            if (thrown instanceof Wrong) fail(thrown.getMessage(),
                ", \"kind\": " + quote(((Wrong) thrown).kind) + ", \"field\": " + quote(((Wrong) thrown).field));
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
                Tasks tasks = Tasks.of(values.get("application"));
                tasks.start(this);
                finish("\"records\": " + tasks.verified);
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
}
