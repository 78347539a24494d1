package io.raftkv.kvserver.engine;

import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/** Reads a database. One object serves many commands, one after the other. */
class KeyspaceView implements View {
    /** A limit of steps that no command reaches. */
    static final long NO_LIMIT = Long.MAX_VALUE;

    final Pages pages;
    final KeyPaths paths;
    final Steps steps = new Steps();
    final KeyBuffer row = new KeyBuffer();
    final PageSearch search = new PageSearch();
    Database database = new Database(0);

    private final TreeReader keys;

    private final LongStrings longStrings;
    private long timeMs;
    /** The time of the last entry. */
    private long logTimeMs = Long.MAX_VALUE;

    private boolean aheadOfLog;

    private @Nullable Key counted;
    private long lookups;
    private long hits;

    /** Null while nobody needs it. */
    @Nullable
    KeyUsage usage;

    KeyUsage.@Nullable Source usageSource;
    /** The key that the present command has used last, so that it counts once. */
    private @Nullable Key used;

    /** Where the value is that was found last: the array, the index of its head, and its length. */
    private byte[] array = {};

    private int at;
    private int length;
    long head;

    /** The key of that value, if {@link #find} has found it in this command, and the changes of the database until then. */
    private @Nullable Key foundKey;

    private int foundAtChanges;

    KeyspaceView(Pages pages) {
        this(pages, new KeyPaths(pages));
    }

    KeyspaceView(Pages pages, KeyPaths paths) {
        this.paths = paths;
        this.pages = pages;
        keys = new TreeReader(pages);

        longStrings = new LongStrings(pages);
    }

    final void begin(Database newDatabase, long newTimeMs, long newLogTimeMs, long maxSteps) {
        database = newDatabase;
        timeMs = newTimeMs;
        logTimeMs = newLogTimeMs;
        aheadOfLog = false;
        used = null;
        foundKey = null;
        steps.begin(maxSteps);
    }

    /** Returns whether the command has treated a key as expired whose deadline is after the last entry. */
    final boolean isAheadOfLog() {
        return aheadOfLog;
    }

    /** Finds a key, whether or not it has expired. Most reads ask several times: for the size, the type and the value. */
    boolean find(Key key) {
        if (isFound(key)) {
            return true;
        }
        if (!keys.find(database.keys, key, paths)) {
            return false;
        }
        enter(keys);
        setFound(key);
        return true;
    }

    /** Returns whether the value that was found last belongs to this key, and has not moved. */
    @SuppressWarnings("ReferenceEquality") // An equal key is only searched again.
    final boolean isFound(Key key) {
        return key == foundKey && foundAtChanges == database.changes;
    }

    /** Notes the key of the value that was entered last, or null to search each key again. */
    final void setFound(@Nullable Key key) {
        foundKey = key;
        foundAtChanges = database.changes;
    }

    @Override
    public final void lookAhead(long[] positions, int count) {
        if (count > 1 && pages.areInMemory()) {
            paths.lookAhead(database.keys, positions, count);
        }
    }

    private void enter(TreeReader reader) {
        enter(reader.array(), reader.valueAt(), reader.valueLength());
    }

    final void enter(byte[] newArray, int newAt, int newLength) {
        foundKey = null;
        array = newArray;
        at = newAt;
        length = newLength;
        head = StoredValue.number(array, at);
    }

    /** Finds a key that has not expired. */
    @SuppressWarnings("ReferenceEquality") // An equal key is another argument, and counts again.
    final boolean findLive(Key key) {
        boolean found = find(key) && !hasExpired();
        if (key != counted) { // A command may look for the type of an argument, and then for its value.
            counted = key;
            lookups++;
            hits += found ? 1 : 0;
        }
        return found;
    }

    /** Like {@link #findLive}, for a command that reads the value. */
    private boolean findToUse(Key key) {
        boolean found = findLive(key);
        if (found) {
            use(key);
        }
        return found;
    }

    @Override
    public KeyUsage.@Nullable Source usageSource() {
        return usageSource;
    }

    @Override
    public final void use(Key key) {
        if (usage != null && timeMs != Long.MIN_VALUE && !key.equals(used)) {
            usage.use(database.number, key, timeMs);
            used = key;
        }
    }

    final boolean hasExpired() {
        return StoredValue.hasTimes(head)
                && hasPassed(Math.min(foundDeadlineMs(), foundFieldTimes().lastMs()));
    }

    @Override
    public final boolean hasPassed(long deadlineMs) {
        if (deadlineMs > timeMs || deadlineMs == NO_DEADLINE) {
            return false;
        }
        aheadOfLog |= deadlineMs > logTimeMs;
        return true;
    }

    final long foundDeadlineMs() {
        return StoredValue.deadlineMs(head, array, at + length);
    }

    final FieldTimes foundFieldTimes() {
        return StoredValue.fieldTimes(head, array, at + length);
    }

    /** See {@link StoredValue#dueMs}. */
    final long foundDueMs() {
        return StoredValue.dueMs(head, array, at + length);
    }

    final byte[] foundArray() {
        return array;
    }

    /** Returns where the payload of the value is that was found last. */
    final int payloadAt() {
        return at + StoredValue.HEAD_BYTES;
    }

    final int payloadLength() {
        return length - StoredValue.frameBytes(head);
    }

    /** Returns a number in the payload of a value with a tree. */
    final long payloadNumber(int i) {
        return StoredValue.number(array, payloadAt() + i * Long.BYTES);
    }

    /** Returns the logical bytes of the value that was found last. */
    final long foundBytes() {
        if (StoredValue.hasTree(head)) {
            return payloadNumber(1);
        }
        return StoredValue.isString(head) ? payloadLength() : LogicalBytes.ofRows(array, payloadAt());
    }

    final long foundStringLength() {
        return StoredValue.hasTree(head) ? payloadNumber(1) : payloadLength();
    }

    final void checkType(Type type) {
        if (StoredValue.type(head) != type) {
            throw WrongTypeException.INSTANCE;
        }
    }

    @Override
    public int database() {
        return database.number;
    }

    @Override
    public long timeMs() {
        return timeMs;
    }

    @Override
    public @Nullable Type type(Key key) {
        steps.add(1);
        return findLive(key) ? StoredValue.type(head) : null;
    }

    @Override
    public long deadlineMs(Key key) {
        steps.add(1);
        return findLive(key) ? foundDeadlineMs() : NO_DEADLINE;
    }

    @Override
    public FieldTimes fieldTimes(Key key) {
        return find(key) ? foundFieldTimes() : FieldTimes.NONE;
    }

    @Override
    public long version(Key key) {
        steps.add(1);
        return findLive(key) ? StoredValue.version(head) : 0;
    }

    @Override
    public long bytes(Key key) {
        steps.add(1);
        return findLive(key) ? LogicalBytes.KEY + key.bytes().length + foundBytes() : 0;
    }

    @Override
    public byte @Nullable [] get(Key key) {
        if (!findToUse(key)) {
            steps.add(1);
            return null;
        }
        checkType(Type.STRING);
        if (StoredValue.hasTree(head)) {
            steps.addRead(payloadNumber(1));
            return longStrings.read(payloadNumber(0), 0, payloadNumber(1));
        }
        steps.addRead(payloadLength());
        return Arrays.copyOfRange(array, payloadAt(), payloadAt() + payloadLength());
    }

    @Override
    public long length(Key key) {
        steps.add(1);
        if (!findToUse(key)) {
            return 0;
        }
        checkType(Type.STRING);
        return foundStringLength();
    }

    @Override
    public byte[] get(Key key, long from, long to) {
        findPart(key, from, to);
        byte[] part = new byte[Math.toIntExact(to - from)];
        visitFound(
                from, to, (offset, a, start, bytes) -> System.arraycopy(a, start, part, (int) (offset - from), bytes));
        return part;
    }

    @Override
    public void visit(Key key, long from, long to, PartVisitor visitor) {
        findPart(key, from, to);
        visitFound(from, to, visitor);
    }

    /** Finds a string, and counts the copy of a part. The key may be absent if the part is empty. */
    private void findPart(Key key, long from, long to) {
        steps.addCall(Math.max(0, to - from));
        boolean found = findToUse(key);
        if (found) {
            checkType(Type.STRING);
        }
        if (from < 0 || to < from || to > (found ? foundStringLength() : 0)) {
            throw new IndexOutOfBoundsException("the string has no bytes [" + from + ", " + to + ")");
        }
        if (to - from > PIECE_BYTES) {
            steps.allocate(to - from, to - from);
        }
    }

    private void visitFound(long from, long to, PartVisitor visitor) {
        if (from == to) {
            return;
        }
        if (StoredValue.hasTree(head)) {
            longStrings.visit(payloadNumber(0), from, to, visitor);
        } else {
            visitor.visit(from, array, payloadAt() + (int) from, (int) (to - from));
        }
    }

    @Override
    public @Nullable Rows rows(Key key, Type type) {
        steps.add(1);
        if (!findToUse(key)) {
            return null;
        }
        checkType(type);
        return new StoredRows(this, key, type);
    }

    @Override
    public long size() {
        return database.size;
    }

    @Override
    public @Nullable Key keyAt(long rank) {
        steps.add(1);
        if (rank < 0 || rank >= database.size) {
            throw new IndexOutOfBoundsException("the database has no key with rank " + rank);
        }
        keys.at(database.keys, rank);
        enter(keys);
        return hasExpired() ? null : KeyBuffer.key(keys);
    }

    @Override
    public long dueCount() {
        return keys.count(database.deadlines);
    }

    @Override
    public Key dueKeyAt(long rank) {
        steps.add(1);
        keys.at(database.deadlines, rank);
        return KeyBuffer.expiringKey(keys);
    }

    @Override
    public long scan(long from, long to, int maxKeys, Consumer<Key> visitor) {
        // The visitor may read other keys.
        TreeReader reader = new TreeReader(pages);
        row.set(from);
        long rank = reader.rank(database.keys, row.bytes(), row.length());
        long last = -1;
        boolean same = false;
        for (int looked = 0; rank < database.size; looked++, rank++) {
            if (!same || !reader.move(1)) {
                reader.at(database.keys, rank);
                same = true;
            }
            long position = reader.keyHead();
            if (position >= to) {
                return to;
            }
            if (looked >= maxKeys && position != last) {
                return position;
            }
            last = position;
            steps.add(1);
            enter(reader);
            if (!hasExpired()) {
                visitor.accept(KeyBuffer.key(reader));
            }
        }
        return to;
    }

    @Override
    public long count(long from, long to) {
        steps.add(1);
        return rank(to) - rank(from);
    }

    private long rank(long position) {
        row.set(position);
        return keys.rank(database.keys, row.bytes(), row.length());
    }

    @Override
    public void beginLookups() {
        counted = null;
        if (steps.meter == null) {
            steps.beginRead();
        }
    }

    @Override
    public long lookups() {
        return lookups;
    }

    @Override
    public long hits() {
        return hits;
    }

    @Override
    public void allocate(long bytes, long contentBytes) {
        steps.allocate(bytes, contentBytes);
    }

    @Override
    public void limitMemory(long bytes, LongUnaryOperator atLimit) {
        steps.limitMemory(bytes, atLimit);
    }

    @Override
    public void packRows() {
        steps.packsRows = true;
    }

    @Override
    public void keepNoRows() {
        steps.keepsRows = false;
    }

    @Override
    public boolean isGuarded() {
        Meter meter = steps.meter;
        return meter != null && meter.mayStop();
    }

    @Override
    public void step(long more) {
        steps.add(more);
    }
}
