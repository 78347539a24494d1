package io.raftkv.kvserver.script;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

class ScriptsTest {
    private final Scripts scripts = new Scripts();

    @Test
    void aFlushKeepsNoScriptInTheHeap() throws ScriptException {
        WeakReference<Script> first = execute("return 1");
        execute("return 1");
        execute("return 2");

        scripts.flush();
        System.gc();

        assertThat(first.refersTo(null)).as("no account has this script").isTrue();
    }

    private WeakReference<Script> execute(String text) throws ScriptException {
        scripts.save();
        return new WeakReference<>(scripts.execute(text.getBytes(UTF_8)));
    }
}
