package io.raftkv.overview.dashboard;

import io.raftkv.admin.Page;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The files that a browser loads once.
 *
 * <p>Threads: any.
 */
final class StaticFiles {
    /** Contains Preact and htm, from the library {@code org.mvnpm:htm}. */
    private static final String PREACT = "/META-INF/resources/_static/htm/3.1.1/preact/standalone.module.js";

    private static final String SCRIPT = "text/javascript; charset=utf-8";

    private static final List<String> SCRIPTS = List.of(
            "app.js", "change.js", "cluster.js", "keys.js", "load.js", "panel.js", "services.js", "slots.js", "why.js");

    private StaticFiles() {}

    static Map<String, Page> pages() {
        Map<String, Page> pages = new LinkedHashMap<>();
        pages.put("/", page("index.html", "text/html; charset=utf-8"));
        pages.put("/dashboard/style.css", page("style.css", "text/css; charset=utf-8"));
        pages.put("/dashboard/icon.svg", page("icon.svg", "image/svg+xml"));
        pages.put("/dashboard/preact.js", page(PREACT, SCRIPT));
        for (String script : SCRIPTS) {
            pages.put("/dashboard/" + script, page(script, SCRIPT));
        }
        return pages;
    }

    /** Returns a page with a script that is not a file. */
    static Page script(String text) {
        return (request, reply) -> reply.send(200, SCRIPT, text);
    }

    private static Page page(String file, String type) {
        byte[] content;
        try (InputStream in = StaticFiles.class.getResourceAsStream(file)) {
            if (in == null) {
                throw new IllegalStateException("the file " + file + " of the dashboard is missing in this build");
            }
            content = in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return (request, reply) -> reply.send(200, type, content);
    }
}
