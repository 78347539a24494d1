package io.raftkv.kvserver.script;

/** Refuses a script or a function library. The message is the text of the error reply. */
public final class ScriptException extends Exception {
    private static final long serialVersionUID = 1L;

    public ScriptException(String message) {
        super(message, null, false, false);
    }
}
