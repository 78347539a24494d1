package io.raftkv.admin;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A request for a {@link Page}.
 *
 * <p>Threads: immutable.
 *
 * @param path without the parameters, decoded, such as {@code /readyz}
 * @param parameters the values after the question mark, by name. A parameter without {@code =} has the value ""
 * @param isPost whether the client wants a change, see {@link Page#acceptsPost}
 */
public record PageRequest(String path, Map<String, List<String>> parameters, boolean isPost, Sender sender) {
    /** Returns whether the request has a parameter, with any value. */
    public boolean has(String parameter) {
        return parameters.containsKey(parameter);
    }

    /** Returns the first value of a parameter, or null if the request does not have it. */
    public @Nullable String get(String parameter) {
        List<String> values = parameters.get(parameter);
        return values == null ? null : values.get(0);
    }
}
