import java.lang.reflect.Field;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.FeatureVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints the definitions of the Kafka on the class path for import.py: a table's name and a row on each line.
 * Whatever is private or has moved between releases is read by reflection. An unknown validator ends the import.
 */
public class Definitions {
    private static final String SERVER = "org.apache.kafka.server.";

    /** The first of these classes that the release has, or null. */
    private static Class<?> find(String... names) {
        for (String name : names) {
            try {
                return Class.forName(name);
            } catch (ClassNotFoundException e) {
                // Try its name in other releases.
            }
        }
        return null;
    }

    /** The first of these fields that an object or class has, or null. */
    @SuppressWarnings("unchecked")
    private static <T> T field(Object owner, String... names) throws Exception {
        for (Field field : (owner instanceof Class<?> type ? type : owner.getClass()).getDeclaredFields()) {
            if (List.of(names).contains(field.getName())) {
                field.setAccessible(true);
                return (T) field.get(owner);
            }
        }
        return null;
    }

    private static Object call(Object owner, String name) throws Exception {
        return (owner instanceof Class<?> type ? type : owner.getClass()).getMethod(name).invoke(owner);
    }

    private static String quote(Object text) {
        return text == null ? "NULL" : '"' + text.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static void row(String table, Object... cells) {
        System.out.println(table + " " + Stream.of(cells).map(String::valueOf).collect(Collectors.joining(", ")));
    }

    private static String names(Object validator) throws Exception {
        Collection<String> names = field(validator, "validStrings");
        return names.stream().map(Definitions::quote).collect(Collectors.joining(", ", "(", ")"));
    }

    private static boolean accepts(ConfigKey key, Object value) {
        try {
            key.validator.ensureValid(key.name, value);
            return true;
        } catch (ConfigException e) {
            return false;
        }
    }

    private static String range(Object validator) throws Exception {
        Number min = field(validator, "min");
        Number max = field(validator, "max");
        return max == null ? "V_ATLEAST(" + min + ")" : "V_BETWEEN(" + min + ", " + max + ")";
    }

    private static String list(Object validator) throws Exception {
        String names = names(field(validator, "validString"));
        Boolean emptyAllowed = field(validator, "isEmptyAllowed");
        if (emptyAllowed == null) {
            return "V_OLD_LISTOF" + names;
        }
        boolean nullAllowed = field(validator, "isNullAllowed");
        String suffix = (emptyAllowed ? "_OR_EMPTY" : "") + (nullAllowed ? "_OR_NULL" : "");
        return names.equals("()") ? "V_LIST" + suffix : "V_LISTOF" + suffix + names;
    }

    /** A lambda shows nothing but its behaviour. Kafka's accept a range from 1, or -1 for the default. */
    private static String lambda(ConfigKey key) {
        if (key.type == ConfigDef.Type.INT && accepts(key, -1) && accepts(key, 1) && !accepts(key, 0)) {
            int max = accepts(key, Integer.MAX_VALUE) ? Integer.MAX_VALUE : 1;
            while (max < Integer.MAX_VALUE && accepts(key, max + 1)) {
                max++;
            }
            return "V_BETWEEN_OR(1, " + max + ", -1)";
        }
        throw new IllegalStateException(key.name + " has the unknown validator " + key.validator.getClass());
    }

    /** The validator as a macro of defs.h. */
    private static String validator(ConfigKey key) throws Exception {
        if (key.validator == null) {
            return "V_NONE";
        }
        return switch (key.validator.getClass().getName().replaceAll(".*\\.", "")) {
            case "ConfigDef$Range" -> range(key.validator);
            case "ConfigDef$ValidString" -> "V_ONEOF" + names(key.validator);
            case "ConfigDef$CaseInsensitiveValidString" -> "V_ONEOF_CASE" + names(key.validator);
            case "ConfigDef$ValidList" -> list(key.validator);
            case "ConfigDef$NonEmptyString" -> "V_NONEMPTY";
            case "ConfigDef$NonNullValidator" -> "V_NONNULL";
            case "ThrottledReplicaListValidator" -> "V_REPLICAS";
            case "QuorumConfig$ControllerQuorumVotersValidator" -> "V_VOTERS";
            case "QuorumConfig$ControllerQuorumBootstrapServersValidator" -> "V_BOOTSTRAP";
            case "MetadataVersionValidator" -> "V_VERSION";
            case "ShareGroupAutoOffsetResetStrategy$Validator" -> "V_OFFSET_RESET";
            default -> lambda(key);
        };
    }

    private static void config(String scope, ConfigKey key, String update, boolean internal, String synonym)
            throws Exception {
        String value = key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
        row("configs", scope, quote(key.name), key.type, key.importance, update, internal, quote(synonym),
            quote(value), validator(key));
    }

    private static void scope(String scope, ConfigDef definitions, Map<String, String> synonyms) throws Exception {
        for (ConfigKey key : definitions.configKeys().values()) {
            config(scope, key, "CLUSTER_WIDE", key.internalConfig, synonyms.get(key.name));
        }
    }

    private static void brokerConfigs() throws Exception {
        Class<?> moved = find(SERVER + "config.DynamicBrokerConfig");
        Object dynamic = moved != null ? moved : field(find("kafka.server.DynamicBrokerConfig$"), "MODULE$");
        Map<?, ?> modes = (Map<?, ?>) call(dynamic, "dynamicConfigUpdateModes");
        ConfigDef statics = field(find(SERVER + "config.AbstractKafkaConfig"), "CONFIG_DEF");
        for (ConfigKey key : statics.configKeys().values()) {
            String mode = modes.containsKey(key.name) ? modes.get(key.name).toString() : "read-only";
            config("BROKER", key, mode.toUpperCase().replace('-', '_'), key.internalConfig, null);
        }
        // Replication quotas exist only as dynamic values, and are not described unless they are set.
        Class<?> quotas = find(SERVER + "config.QuotaConfig", SERVER + "config.QuotaConfigs");
        for (ConfigKey key : ((ConfigDef) call(quotas, "brokerQuotaConfigs")).configKeys().values()) {
            if (!statics.names().contains(key.name)) {
                config("BROKER", key, "CLUSTER_WIDE", true, null);
            }
        }
    }

    private static void groupConfigs() throws Exception {
        Class<?> group = find("org.apache.kafka.coordinator.group.GroupConfig");
        if (group == null) {
            return;
        }
        Map<String, Optional<String>> all = field(group, "ALL_GROUP_CONFIG_SYNONYMS");
        Map<String, String> synonyms = new LinkedHashMap<>();
        if (all != null) {
            all.forEach((name, synonym) -> synonyms.put(name, synonym.orElse(null)));
        }
        scope("GROUP", field(group, "CONFIG", "CONFIG_DEF"), synonyms);
    }

    private static void features() throws Exception {
        MetadataVersion oldest = field(MetadataVersion.class, "MINIMUM_VERSION", "MINIMUM_KRAFT_VERSION");
        short latest = MetadataVersion.LATEST_PRODUCTION.featureLevel();
        var ranges = new StringBuilder("FB_SUPPORTS(METADATA, " + oldest.featureLevel() + ", " + latest + ")");
        List<?> features = field(find(SERVER + "common.Feature", SERVER + "common.Features"), "PRODUCTION_FEATURES");
        for (Object feature : features) {
            String name = feature.toString().replace("_VERSION", "").replace("ELIGIBLE_LEADER_REPLICAS", "ELR");
            short max = (Short) call(feature, "latestProduction");
            ranges.append(", FB_SUPPORTS(" + name + ", 0, " + max + ")");
            for (FeatureVersion version : (FeatureVersion[]) call(feature, "featureVersions")) {
                if (version.featureLevel() > 0 && version.featureLevel() <= max) {
                    row("features", name, version.featureLevel(), version.bootstrapMetadataVersion().featureLevel());
                }
            }
        }
        row("releases", latest, ranges);
        for (MetadataVersion level : MetadataVersion.VERSIONS) {
            if (level.featureLevel() > 0) {
                row("levels", level.featureLevel(), quote(level.version()), level.didMetadataChange());
            }
        }
    }

    public static void main(String[] args) throws Exception {
        scope("TOPIC", field(LogConfig.class, "CONFIG"), ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS);
        brokerConfigs();
        groupConfigs();
        scope("CLIENT_METRICS", ClientMetricsConfigs.configDef(), Map.of());
        features();
        for (ApiKeys api : ApiKeys.values()) {
            if (!api.messageType.listeners().isEmpty() && api.latestVersion(false) >= api.oldestVersion()) {
                row("apis", api.id, api.name, api.oldestVersion(), api.latestVersion(false));
            }
        }
    }
}
