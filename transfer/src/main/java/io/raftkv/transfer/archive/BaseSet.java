package io.raftkv.transfer.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The object that lists complete {@link Bases}, as its name describes it.
 *
 * <pre>body: u32 founders | u32 shards | (u16 length | name | u64 index)*</pre>
 *
 * @param fromMs the first time that these bases can rebuild
 * @param anchor the id of the first round that began after the last snapshot
 */
record BaseSet(String name, long firstRound, long fromMs, String anchor) {
    private static final Pattern NAME = Pattern.compile("set-(\\d{10})-(\\d{1,18})-" + Envelope.ID + "-" + Envelope.ID);

    /** Returns null for the name of another object. */
    static @Nullable BaseSet parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? new BaseSet(name, Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)), parts.group(3))
                : null;
    }

    static BaseSet add(ArchiveStore store, Bases bases, Round anchor) throws IOException {
        String stem = String.format(Locale.ROOT, "set-%010d-%d-%s", bases.firstRound(), anchor.latestMs(), anchor.id());
        return Objects.requireNonNull(parse(Envelope.add(store, stem, out -> {
            out.writeInt(bases.founders());
            out.writeInt(bases.shards().size());
            for (Bases.Base base : bases.shards()) {
                out.writeUTF(base.name());
                out.writeLong(base.index());
            }
        })));
    }

    Bases read(ArchiveStore store) throws IOException {
        return Envelope.read(store, name, in -> {
            int founders = in.readInt();
            List<Bases.Base> shards = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                shards.add(new Bases.Base(in.readUTF(), in.readLong()));
            }
            return new Bases(firstRound, founders, shards);
        });
    }
}
