package shop;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import kassay.agent.Exchange;
import kassay.agent.Traffic;
import kassay.proposal.Observer;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.network.Request;

/** Adds up the acknowledged bytes of each topic, and appends the totals to audit.file when it is closed. */
public final class ByteAudit implements Observer {
    private final Map<String, Long> bytes = new ConcurrentHashMap<>();
    private int node;
    private Path file;

    @Override
    public void configure(Map<String, ?> configs) {
        node = (Integer) configs.get("node.id");
        if (!(configs.get("audit.file") instanceof String name)) {
            throw new IllegalArgumentException("audit.file is not set");
        }
        file = Path.of(name);
    }

    @Override
    public void record(Request request, AbstractResponse response) {
        if (response instanceof ProduceResponse) {
            for (Traffic part : Exchange.of(node, request, response).traffic()) {
                if (part.error == Errors.NONE) {
                    bytes.merge(part.topic, part.bytes, Long::sum);
                }
            }
        }
    }

    public Map<String, Long> totals() {
        return new TreeMap<>(bytes);
    }

    @Override
    public void close(long timeout, TimeUnit unit) {
        try {
            Files.write(file, totals().entrySet().stream().map(Object::toString).toList(),
                    StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
