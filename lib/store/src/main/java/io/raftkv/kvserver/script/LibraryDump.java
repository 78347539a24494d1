package io.raftkv.kvserver.script;

import io.raftkv.protocol.Feature;
import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.DumpInput;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.RdbCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Function libraries in the format of FUNCTION DUMP, which Redis 7.0 reads too.
 *
 * <p>Threads: any; this class has no state.
 */
public final class LibraryDump {
    private LibraryDump() {}

    public static byte[] write(Collection<Library> libraries) {
        DumpOutput out = null;
        for (Library library : libraries) {
            if (out == null) {
                out = new DumpOutput(RdbCode.LIBRARY);
            } else {
                out.type(RdbCode.LIBRARY);
            }
            out.string(library.text());
        }
        return out == null ? DumpOutput.empty() : out.finish();
    }

    /** Returns the texts of the libraries. */
    public static List<byte[]> read(byte[] payload, int level) throws ScriptException {
        try {
            DumpInput in = Feature.REDIS_8.isIn(level) ? new DumpInput(payload) : new DumpInput(payload).ofRedis7();
            List<byte[]> texts = new ArrayList<>();
            while (!in.isAtEnd()) {
                if (in.type() != RdbCode.LIBRARY) {
                    throw new ScriptException("ERR given type is not a function");
                }
                texts.add(in.string());
            }
            return texts;
        } catch (BadDumpException e) {
            throw new ScriptException(String.valueOf(e.getMessage()));
        }
    }
}
