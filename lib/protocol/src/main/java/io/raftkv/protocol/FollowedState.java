package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What each KV server follows of the coordinator's state. The command {@code STATE} returns only the parts whose versions differ from those of
 * the server. So the traffic at rest does not depend on the size of the cluster.
 *
 * <p>Threads: immutable.
 *
 * @param versions of the other components, in their order; empty if they are not known. Only their equality has a meaning
 * @param slots of the service of the KV servers
 * @param alive the addresses of the members of that service
 */
@Internal
public record FollowedState(
        List<Long> versions,
        ShardMap map,
        List<Genesis> genesis,
        List<Placement> placements,
        Map<String, Long> servers,
        List<@Nullable String> slots,
        List<String> alive,
        int level) {

    /** The state before the first read. */
    public static final FollowedState NONE = new FollowedState(
            List.of(),
            new ShardMap(0, List.of(), new TreeMap<>()),
            List.of(),
            List.of(),
            Map.of(),
            List.of(),
            List.of(),
            FeatureLevel.FIRST);

    /** A component at the coordinator. */
    public record Part(long version, Supplier<RespValue> value) {}

    /** Returns the command that asks for the changes since this state. */
    public String[] request(String service) {
        return Stream.concat(Stream.of("STATE", service), versions.stream().map(String::valueOf))
                .toArray(String[]::new);
    }

    /** Returns {@code [version, value]} for each part, or null if it has the known version. */
    public static RespValue reply(List<Long> known, List<Part> parts) {
        return RespValue.array(IntStream.range(0, parts.size())
                .mapToObj(i -> i < known.size() && known.get(i) == parts.get(i).version()
                        ? RespValue.nil()
                        : RespValue.array(
                                RespValue.integer(parts.get(i).version()),
                                parts.get(i).value().get()))
                .toList());
    }

    /** Returns this state with the reply to its {@link #request}. */
    public FollowedState with(RespValue reply) {
        Changes changes = new Changes(reply.asList(), versions);
        ShardMap nextMap = changes.next(map, ShardMap::of);
        List<Genesis> nextGenesis = changes.next(genesis, rows -> rows.asList(Genesis::of));
        List<Placement> nextPlacements = changes.next(placements, rows -> rows.asList(Placement::of));
        Map<String, Long> nextServers = changes.next(servers, ServerId::byAddress);
        List<@Nullable String> nextSlots = changes.next(slots, rows -> rows.asList(RespValue::asNullableText));
        List<String> nextAlive = changes.next(alive, rows -> rows.asList(RespValue::asText));
        int nextLevel = changes.next(level, RespValue::asInt);
        return new FollowedState(
                List.copyOf(changes.versions),
                nextMap,
                nextGenesis,
                nextPlacements,
                nextServers,
                nextSlots,
                nextAlive,
                nextLevel);
    }

    /** Reads the parts of a reply in their order. */
    private static final class Changes {
        final List<Long> versions = new ArrayList<>();
        private final List<RespValue> parts;
        private final List<Long> known;

        Changes(List<RespValue> parts, List<Long> known) {
            this.parts = parts;
            this.known = known;
        }

        <T> T next(T unchanged, Function<RespValue, T> reader) {
            int at = versions.size();
            if (at < parts.size() && parts.get(at).isNull() && at < known.size()) {
                versions.add(known.get(at));
                return unchanged;
            }
            List<RespValue> pair = at < parts.size() ? parts.get(at).asList() : List.of();
            if (pair.size() != 2) {
                throw new IllegalArgumentException("part " + at + " of the state has no version and value");
            }
            versions.add(pair.get(0).asLong());
            return reader.apply(pair.get(1));
        }
    }
}
