package io.raftkv.cli.mirror;

import io.raftkv.cli.transfer.Keyspace;
import io.raftkv.cli.transfer.ServerLink;
import io.raftkv.cli.transfer.Visitor;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
    private Set<RespValue.Bulk> loadedLibraries = Set.of();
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
        Set<String> names = new TreeSet<>();
        texts.libraries.forEach(library -> names.add(nameOf(library)));
        String noted = marker.read().get(Marker.LIBRARIES);
        Set<String> gone = new TreeSet<>(List.of(noted.split(" ", -1)));
        gone.removeIf(name -> name.isEmpty() || names.contains(name));
        for (ServerLink link : target.linksToAll()) {
            for (String name : gone) {
                if (has(link, name)) {
                    Target.call(link, "FUNCTION", "DELETE", name);
                }
            }
        }
        if (!String.join(" ", names).equals(noted)) {
            marker.set(Marker.LIBRARIES, String.join(" ", names));
        }
        for (ServerLink link : target.linksToAll()) {
            for (RespValue.Bulk library : texts.libraries) {
                if (!loadedLibraries.contains(library)) {
                    Target.call(link, "FUNCTION", "LOAD", "REPLACE", library.bytes());
                }
            }
            for (RespValue.Bulk script : texts.scripts) {
                if (!loadedScripts.contains(script)) {
                    Target.call(link, "SCRIPT", "LOAD", script.bytes());
                }
            }
        }
        loadedLibraries = texts.libraries;
        loadedScripts = texts.scripts;
    }

    private static boolean has(ServerLink link, String library) throws IOException {
        return Target.call(link, "FUNCTION", "LIST", "LIBRARYNAME", library).asList().stream()
                .anyMatch(found -> library.equals(Fields.of(found).text("library_name")));
    }

    private static String nameOf(RespValue.Bulk library) {
        Matcher name = NAME.matcher(new String(library.bytes(), StandardCharsets.ISO_8859_1));
        return name.find() ? name.group(1) : "";
    }

    private static final class Texts implements Visitor {
        final Set<RespValue.Bulk> libraries = new LinkedHashSet<>();
        final Set<RespValue.Bulk> scripts = new LinkedHashSet<>();

        @Override
        public void value(int database, RdbRecord.Value value) {}

        @Override
        public void other(int database, RdbRecord next) {
            if (next instanceof RdbRecord.Library library) {
                libraries.add(new RespValue.Bulk(library.text()));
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
