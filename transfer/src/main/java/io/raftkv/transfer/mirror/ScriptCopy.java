package io.raftkv.transfer.mirror;

import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Visitor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Gives the target the functions and scripts of the cluster. The change feed does not have them. Libraries that the mirror has not loaded stay,
 * and so do all scripts: they are a cache in Redis.
 *
 * <p>Threads: one.
 */
final class ScriptCopy {
    private static final Pattern NAME = Pattern.compile("\\A#!.*?\\sname=[\"']?(\\w+)", Pattern.CASE_INSENSITIVE);

    private final Keyspace source;
    private final Target target;
    private final Marker marker;
    // What the target has received through the present connections.
    private @Nullable Map<String, RespValue.Bulk> loadedLibraries;
    private Set<RespValue.Bulk> loadedScripts = Set.of();

    ScriptCopy(Keyspace source, Target target, Marker marker) {
        this.source = source;
        this.target = target;
        this.marker = marker;
    }

    /** Sends what has changed since the last call. */
    void update() throws IOException {
        Texts texts = new Texts();
        source.readScripts(texts);
        if (!texts.libraries.equals(loadedLibraries)) {
            updateLibraries(texts.libraries);
            loadedLibraries = texts.libraries;
        }
        for (ServerLink link : target.linksToAll()) {
            for (RespValue.Bulk script : texts.scripts) {
                if (!loadedScripts.contains(script)) {
                    Target.call(link, "SCRIPT", "LOAD", script.bytes());
                }
            }
        }
        loadedScripts = texts.scripts;
    }

    /** Deletes all outdated libraries before it loads one, because a function may have moved to another library. */
    private void updateLibraries(Map<String, RespValue.Bulk> wanted) throws IOException {
        Set<String> own = new TreeSet<>(wanted.keySet());
        Collections.addAll(own, marker.read().get(Marker.LIBRARIES).split(" ", -1));
        own.remove("");
        if (own.isEmpty()) {
            return; // Redis 6 has no FUNCTION.
        }
        for (ServerLink link : target.linksToAll()) {
            List<RespValue> present =
                    Target.call(link, "FUNCTION", "LIST", "WITHCODE").asList();
            marker.set(Marker.LIBRARIES, String.join(" ", own)); // Only a target with functions gets names.
            Map<String, RespValue.Bulk> missing = new TreeMap<>(wanted);
            for (RespValue found : present) {
                Fields library = Fields.of(found);
                String name = library.get("library_name").asText();
                if (own.contains(name) && !missing.remove(name, library.get("library_code"))) {
                    Target.call(link, "FUNCTION", "DELETE", name);
                }
            }
            for (RespValue.Bulk library : missing.values()) {
                Target.call(link, "FUNCTION", "LOAD", "REPLACE", library.bytes());
            }
        }
        marker.set(Marker.LIBRARIES, String.join(" ", wanted.keySet()));
    }

    private static String nameOf(byte[] library) {
        Matcher name = NAME.matcher(new String(library, StandardCharsets.ISO_8859_1));
        return name.find() ? name.group(1) : "";
    }

    private static final class Texts implements Visitor {
        /** By name. */
        final Map<String, RespValue.Bulk> libraries = new TreeMap<>();

        final Set<RespValue.Bulk> scripts = new LinkedHashSet<>();

        @Override
        public void value(int database, RdbRecord.Value value) {}

        @Override
        public void other(int database, RdbRecord next) {
            if (next instanceof RdbRecord.Library library) {
                libraries.put(nameOf(library.text()), new RespValue.Bulk(library.text()));
            } else if (next instanceof RdbRecord.Setting script && script.name().equals("lua")) {
                scripts.add(new RespValue.Bulk(script.value()));
            }
        }

        @Override
        public void withdraw() {
            libraries.clear();
            scripts.clear();
        }
    }
}
