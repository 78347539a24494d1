package io.raftkv.service;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.UnsupportedFormat;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a service: its {@link Roster}, and the state of the user. A {@link SessionMachine} wraps it.
 *
 * <pre>
 * command:   u8 0 | roster                         u8 1 | u32 version of the codecs | command of the user
 * snapshot:  u32 version of the codecs | u32 length | roster, empty before the founding | state of the user
 * </pre>
 *
 * <p>The features of the group name this layout and each version of the codecs, before the first command or snapshot that needs them.
 *
 * <p>Threads: the executor, unless stated otherwise.
 */
final class ServiceState<C, Q, R> implements StateMachine {
    static final String LAYOUT = "service 1";

    /** Sessions keep the encoded replies. */
    static final ResultCodec REPLIES = new ResultCodec() {
        @Override
        public Bytes encode(Object result) {
            if (result instanceof Bytes bytes) {
                return bytes;
            }
            throw new IllegalArgumentException(NO_REPLY + result);
        }

        @Override
        public Object decode(Bytes bytes) {
            return bytes;
        }
    };

    private static final String NO_REPLY = "no reply: ";
    private static final byte ROSTER = 0;
    private static final byte COMMAND = 1;
    private static final int COMMAND_AT = 1 + Integer.BYTES;

    private final ServiceMachine<C, Q, R> machine;
    private final NavigableMap<Integer, Codecs<C, Q, R>> codecs;
    private final String name;
    private final Executor executor;
    private final LogVersions logVersions;

    private volatile Consumer<Roster> onRoster = next -> {};
    private volatile @Nullable Roster roster;
    private volatile Set<String> features = Set.of();
    private volatile boolean wasLoaded;
    private volatile int enabledVersion;
    /** The last version in which the machine could not write its state; -1 for none. */
    private volatile int unwritable = -1;

    /** @param codecs by version; not empty */
    ServiceState(ServiceMachine<C, Q, R> machine, NavigableMap<Integer, Codecs<C, Q, R>> codecs, Executor executor) {
        this.machine = machine;
        this.codecs = codecs;
        this.name = codecs.firstEntry().getValue().service();
        this.executor = executor;
        this.logVersions = new LogVersions(codecs.firstKey());
    }

    /** Returns why a session has kept no reply, without the words about {@link #REPLIES}. */
    static String whyDropped(@Nullable Object failure) {
        String text = String.valueOf(failure);
        int at = text.indexOf(NO_REPLY);
        return at < 0 ? "its reply was not kept" : text.substring(at + NO_REPLY.length());
    }

    /** Sets the listener of applied and loaded rosters, before the group is opened. */
    void onRoster(Consumer<Roster> listener) {
        onRoster = listener;
    }

    /** Threads: any. */
    String name() {
        return name;
    }

    /** Returns the versions of the codecs of this member, ascending. Threads: any. */
    List<Integer> versions() {
        return List.copyOf(codecs.keySet());
    }

    /** Returns the applied roster. After a founding from a snapshot, it is that of the former service at first. Threads: any. */
    @Nullable
    Roster roster() {
        return roster;
    }

    /** Returns whether a snapshot may have changed the state of the user. Threads: any. */
    boolean wasLoaded() {
        return wasLoaded;
    }

    /** Threads: any. */
    String featureOf(int version) {
        return "codecs " + name + " " + version;
    }

    /** Threads: any. */
    boolean isEnabled(int version) {
        return features.contains(featureOf(version));
    }

    /** Returns the newest version of the codecs that the log has enabled; 0 before the founding. Threads: any. */
    int enabledVersion() {
        return enabledVersion;
    }

    /** Returns why the last snapshot was put off, if the reason still holds. Threads: any. */
    @Nullable
    String whyNoSnapshot() {
        return unwritable != enabledVersion
                ? null
                : "this member takes no snapshot until all members run with version " + codecs.lastKey()
                        + " of the codecs, because its state machine cannot write version " + unwritable;
    }

    /** Threads: any. */
    LogVersions logVersions() {
        return logVersions;
    }

    @Override
    public boolean supports(String feature) {
        long version = versionIn(feature);
        return feature.equals(LAYOUT) || (version > 0 && version <= codecs.lastKey());
    }

    /** Returns 0 unless the feature names codecs of this service. */
    private long versionIn(String feature) {
        String prefix = "codecs " + name + " ";
        String version = feature.startsWith(prefix) ? feature.substring(prefix.length()) : "";
        return version.matches("[0-9]{1,10}") ? Long.parseLong(version) : 0;
    }

    @Override
    public void featuresChanged(Set<String> enabled) {
        features = enabled;
        enabledVersion = (int) enabled.stream().mapToLong(this::versionIn).max().orElse(0);
    }

    @Override
    public Executor executor() {
        return executor;
    }

    /** Returns the command that sets the roster, if it is the next version or that of a new service. Threads: any. */
    static Bytes command(Roster next) {
        byte[] bytes = next.toBytes();
        return SessionCommand.plain(Bytes.wrap(
                ByteBuffer.allocate(1 + bytes.length).put(ROSTER).put(bytes).array()));
    }

    /**
     * Returns a command of the user for the log. Threads: any.
     *
     * @throws IllegalArgumentException if the members could not decode it
     */
    Bytes command(long version, byte[] command) {
        Codecs<C, Q, R> chosen = codecsOf(version);
        decode(chosen.commands(), command.clone(), "command"); // The codec may change the array.
        return Bytes.wrap(ByteBuffer.allocate(COMMAND_AT + command.length)
                .put(COMMAND)
                .putInt(chosen.version())
                .put(command)
                .array());
    }

    /**
     * Returns a query, whose result is like that of {@link #apply}. Threads: any.
     *
     * @throws IllegalArgumentException if it cannot be decoded
     */
    Supplier<@Nullable Object> query(long version, byte[] bytes) {
        Codecs<C, Q, R> chosen = codecsOf(version);
        Q query = decode(chosen.queries(), bytes, "query");
        return () -> encode(chosen, machine.query(query));
    }

    private Codecs<C, Q, R> codecsOf(long version) {
        Codecs<C, Q, R> found = version == (int) version ? codecs.get((int) version) : null;
        if (found == null) {
            throw new IllegalArgumentException(
                    "this member of " + name + " has the codecs of versions " + codecs.keySet() + ", not " + version);
        }
        return found;
    }

    private static <T> T decode(Codec<T> codec, byte[] bytes, String what) {
        if (bytes.length > Wire.MAX_BYTES) {
            throw new IllegalArgumentException(
                    "a " + what + " of " + bytes.length + " bytes is above the limit of " + Wire.MAX_BYTES);
        }
        try {
            return Objects.requireNonNull(codec.decode(bytes), "the result is null");
        } catch (Throwable e) {
            throw new IllegalArgumentException(
                    "the codec could not decode a " + what + " of " + bytes.length + " bytes: " + e, e);
        }
    }

    /** Returns null, the bytes of the reply, or a String that says why there are none. */
    private @Nullable Object encode(Codecs<C, Q, R> chosen, @Nullable R reply) {
        if (reply == null) {
            return null;
        }
        try {
            byte[] bytes = chosen.replies().encode(reply);
            return bytes.length <= Wire.MAX_BYTES
                    ? Bytes.wrap(bytes)
                    : "a reply of " + bytes.length + " bytes is above the limit of " + Wire.MAX_BYTES;
        } catch (OutOfMemoryError e) {
            throw e; // Other members may have the memory, and would keep another reply.
        } catch (Throwable e) {
            return "the codec of the replies has thrown " + e;
        }
    }

    @Override
    public @Nullable Object apply(EntryInfo entry, Bytes command) {
        if (!features.contains(LAYOUT)) {
            throw new IllegalStateException("the log is not that of a service");
        } else if (command.byteAt(0) == ROSTER) {
            Roster next = Roster.ofBytes(command.slice(1, command.length()).toArray());
            Roster present = roster;
            if (present == null || present.serviceId() != next.serviceId() || present.version() + 1 == next.version()) {
                setRoster(next);
            }
            return null;
        }
        int version = versionOf(command);
        logVersions.note(version, entry.index());
        Codecs<C, Q, R> chosen = codecs.get(version);
        if (chosen == null) {
            throw new IllegalStateException("the log has a command of version " + version
                    + ", and this member has the codecs " + codecs.keySet()
                    + "; start it with alsoAccept, and run raftkv service snapshot before you remove that");
        }
        byte[] bytes = command.slice(COMMAND_AT, command.length()).toArray();
        return encode(chosen, machine.apply(entry, decode(chosen.commands(), bytes, "command")));
    }

    /** Returns the version of the codecs in a command of the user. Threads: any. */
    static int versionOf(Bytes command) {
        return command.asByteBuffer().getInt(1);
    }

    private void setRoster(@Nullable Roster next) {
        roster = next;
        if (next != null) {
            onRoster.accept(next);
        }
    }

    @Override
    public FrozenState freeze() {
        Roster present = roster;
        byte[] members = present == null ? new byte[0] : present.toBytes();
        int version = enabledVersion == 0 ? codecs.firstKey() : enabledVersion;
        FrozenState state = freezeAs(version);
        return new FrozenState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                DataOutputStream head = new DataOutputStream(out);
                head.writeInt(version);
                head.writeInt(members.length);
                out.write(members);
                state.writeTo(out);
            }

            @Override
            public void close() {
                state.close();
            }
        };
    }

    /** After an exception, the replica keeps its log and tries again later. */
    private FrozenState freezeAs(int version) {
        if (version == codecs.lastKey()) {
            return machine.freeze();
        }
        FrozenState state = machine.freezeAs(version);
        unwritable = state == null ? enabledVersion : -1;
        if (state == null) {
            throw new IllegalStateException(whyNoSnapshot());
        }
        return state;
    }

    @Override
    public void clear() {
        machine.clear();
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        DataInputStream head = new DataInputStream(in);
        int version = head.readInt();
        if (version > codecs.lastKey()) {
            throw new UnsupportedFormat("a program with \"" + featureOf(version)
                    + "\" has written the snapshot, and this one has the versions " + codecs.keySet() + "; upgrade it");
        }
        byte[] members = in.readNBytes(head.readInt());
        Roster loaded = members.length == 0 ? null : Roster.ofBytes(members);
        Runnable swap = machine.load(in);
        return () -> {
            wasLoaded = true;
            swap.run();
            setRoster(loaded);
        };
    }
}
