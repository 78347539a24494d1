package io.raftkv.transfer.mirror;

import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.PayloadCommands;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Visitor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
    private final List<String> stuck = new ArrayList<>();
    // What the target has received through the present connections.
    private @Nullable Map<String, RespValue.Bulk> loadedLibraries;
    private Set<RespValue.Bulk> loadedScripts = Set.of();

    ScriptCopy(Keyspace source, Target target, Marker marker) {
        this.source = source;
        this.target = target;
        this.marker = marker;
    }

    /** Returns what the target has refused in the last {@link #update}, in lines for an operator. */
    List<String> stuck() {
        return stuck;
    }

    /** Sends what has changed since the last call, and what the target has refused then. */
    void update() throws IOException {
        Texts texts = new Texts();
        source.readScripts(texts);
        stuck.clear();
        if (!texts.libraries.equals(loadedLibraries)) {
            try {
                updateLibraries(texts.libraries);
            } catch (Target.Refusal e) {
                stuck.add("the libraries " + texts.libraries.keySet() + ": " + e.getMessage());
            }
            loadedLibraries = stuck.isEmpty() ? texts.libraries : null;
        }
        Set<RespValue.Bulk> loaded = new HashSet<>(texts.scripts);
        for (ServerLink link : target.linksToAll()) {
            for (RespValue.Bulk script : texts.scripts) {
                try {
                    if (!loadedScripts.contains(script)) {
                        Target.call(link, "SCRIPT", "LOAD", script.bytes());
                    }
                } catch (Target.Refusal e) {
                    stuck.add("the script " + ServerLink.shown(script.bytes()) + ": " + e.getMessage());
                    loaded.remove(script);
                }
            }
        }
        loadedScripts = loaded;
    }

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
            Set<String> outdated = new TreeSet<>();
            for (RespValue found : present) {
                Fields library = Fields.of(found);
                String name = library.get("library_name").asText();
                if (own.contains(name) && !wanted.containsKey(name)) {
                    Target.call(link, "FUNCTION", "DELETE", name);
                } else if (own.contains(name) && !missing.remove(name, library.get("library_code"))) {
                    outdated.add(name);
                }
            }
            replace(link, missing, outdated);
        }
        marker.set(Marker.LIBRARIES, String.join(" ", wanted.keySet()));
    }

    /** A refused library keeps its old version, unless that may have a function that has moved to another library. */
    private void replace(ServerLink link, Map<String, RespValue.Bulk> missing, Set<String> outdated)
            throws IOException {
        Map<String, String> refused = load(link, missing);
        missing.keySet().retainAll(refused.keySet());
        Set<String> blocked = new TreeSet<>(refused.keySet());
        blocked.removeIf(name -> !Objects.requireNonNull(refused.get(name)).contains("already exists"));
        blocked.retainAll(outdated);
        for (String name : blocked) {
            Target.call(link, "FUNCTION", "DELETE", name);
        }
        load(link, missing).forEach((name, error) -> stuck.add("the library " + name + ": " + error));
    }

    /** Returns the errors by the names of their libraries. */
    private static Map<String, String> load(ServerLink link, Map<String, RespValue.Bulk> libraries) throws IOException {
        Map<String, String> refused = new TreeMap<>();
        for (Map.Entry<String, RespValue.Bulk> library : libraries.entrySet()) {
            try {
                Target.call(
                        link, "FUNCTION", "LOAD", "REPLACE", library.getValue().bytes());
            } catch (Target.Refusal e) {
                byte[][] restore =
                        PayloadCommands.restoreLibrary(library.getValue().bytes());
                if (link.replyTo(link.send(restore)).isError()) {
                    refused.put(library.getKey(), String.valueOf(e.getMessage()));
                }
            }
        }
        return refused;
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
