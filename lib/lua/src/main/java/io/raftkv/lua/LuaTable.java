package io.raftkv.lua;

import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A table of Lua. The array part contains the keys 1 to n, as in Lua 5.1: more than half of its places were in use when
 * it was sized. All other keys are in the hash part, which keeps the order of insertion. So the order of {@code next} is the
 * same on all replicas. A key whose value became nil keeps its place until the table grows, so a loop may remove keys.
 *
 * <p>Threads: one at a time. A read-only table may be shared by all threads.
 */
public final class LuaTable extends Counted {
    private static final Object[] NO_VALUES = {};
    private static final int[] NO_LINKS = {};
    private static final int MAX_ARRAY_BITS = 26;
    private static final int LONG_KEY = 64;
    /** Places without a value that a search for the next one does not count. */
    private static final int SHORT_GAP = 64;
    /** Bytes of a table without content, of a place in the array part and in the hash part, with a boxed number. */
    static final int TABLE_BYTES = 56;

    private static final int HEAP_BYTES = 40;
    private static final int ARRAY_BYTES = 20;
    private static final int HASH_BYTES = 48;

    private final Budget budget;
    /** Values of the keys 1 to {@code array.length}. */
    private @Nullable Object[] array = NO_VALUES;
    /** Keys and values of the hash part, in order of insertion: key 0, value 0, key 1, ... */
    private @Nullable Object[] entries = NO_VALUES;
    /** For each bucket the number of its first entry, then for each entry that of the next one in its bucket; 0 for none. */
    private int[] links = NO_LINKS;

    /** Entries in use, including those whose value is nil. */
    private int used;

    @Nullable
    LuaTable metatable;

    private boolean readOnly;

    LuaTable(Budget budget) {
        this.budget = budget;
        budget.allocate(TABLE_BYTES);
    }

    LuaTable(Budget budget, int arraySize, int hashSize) {
        this(budget);
        if (arraySize > 0) {
            budget.allocate((long) arraySize * ARRAY_BYTES);
            array = new Object[arraySize];
        }
        if (hashSize > 0) {
            resizeHash(hashSize);
        }
    }

    /** Returns a copy with the same metatable that may be changed. */
    LuaTable copy(Budget owner) {
        LuaTable copy = new LuaTable(owner);
        owner.allocate((long) array.length * ARRAY_BYTES + (long) links.length / 2 * HASH_BYTES);
        copy.array = array.clone();
        copy.entries = entries.clone();
        copy.links = links.clone();
        copy.used = used;
        copy.metatable = metatable;
        return copy;
    }

    @Override
    boolean belongsTo(Budget owner) {
        return budget == owner;
    }

    @Override
    void addTo(Census census) {
        census.addBytes(HEAP_BYTES);
        census.add(array);
        census.add(entries);
        census.addArray((long) links.length * Integer.BYTES);
        census.add(metatable);
    }

    /** Refuses all later changes of this table. */
    public void freeze() {
        readOnly = true;
    }

    /** Sets the table with the metamethods, or removes it. */
    public void setMetatable(@Nullable LuaTable newMetatable) {
        requireWritable();
        metatable = newMetatable;
    }

    /** Returns the number of used places in the hash part. */
    int hashed() {
        return used;
    }

    boolean readOnly() {
        return readOnly;
    }

    /** Returns the value of a key without metamethods, or null for nil. */
    public @Nullable Object get(@Nullable Object key) {
        if (key instanceof LuaString s) {
            return get(s);
        }
        if (key instanceof Double d) {
            int i = (int) (double) d;
            if (i == d) {
                return get(i);
            }
        }
        int entry = find(key);
        return entry < 0 ? null : entries[2 * entry + 1];
    }

    /** Returns the value of a string key. */
    public @Nullable Object get(LuaString key) {
        countLong(key);
        int[] l = links;
        int buckets = l.length >> 1;
        if (buckets == 0) {
            return null;
        }
        @Nullable Object[] e = entries;
        for (int i = l[key.hashCode() & (buckets - 1)]; i != 0; i = l[buckets + i - 1]) {
            Object k = e[2 * i - 2];
            if (k == key || (k instanceof LuaString s && s.equals(key))) {
                return e[2 * i - 1];
            }
        }
        return null;
    }

    /** Counts the comparison of a long key. Keys of shared tables are short. */
    private void countLong(LuaString key) {
        if (key.bytes.length > LONG_KEY && !readOnly) {
            budget.compare(key, key);
        }
    }

    /** Returns the value of a whole number. */
    public @Nullable Object get(int key) {
        if (key > 0 && key <= array.length) {
            return array[key - 1];
        }
        if (used == 0) {
            return null;
        }
        budget.stepLive(1);
        int entry = find((double) key);
        return entry < 0 ? null : entries[2 * entry + 1];
    }

    /** Passes all keys and values in the order of {@code next}. */
    public void forEach(BiConsumer<Object, Object> receiver) {
        for (int place = nextPlace(0); place != 0; place = nextPlace(place)) {
            Object value = value(place);
            if (value != null) {
                receiver.accept(key(place), value);
            }
        }
    }

    /** Sets or, with null, removes a key without metamethods. The key is neither nil nor NaN. */
    public void set(Object key, @Nullable Object value) {
        if (key instanceof Double d) {
            int i = (int) (double) d;
            if (i == d) {
                set(i, value);
                return;
            }
        }
        requireWritable();
        if (key instanceof LuaString s) {
            countLong(s);
        }
        setHashed(key, value);
    }

    /** Sets the value of a whole number. */
    public void set(int key, @Nullable Object value) {
        requireWritable();
        if (key > 0 && key <= array.length) {
            replace(array, key - 1, value);
        } else {
            budget.checkIndex(key);
            budget.stepLive(1);
            setHashed((double) key, value);
        }
    }

    /** Sets a key, also of a read-only table. */
    void setAlways(Object key, @Nullable Object value) {
        boolean before = readOnly;
        readOnly = false;
        set(key, value);
        readOnly = before;
    }

    private void requireWritable() {
        if (readOnly) {
            throw LuaError.unplaced("Attempt to modify a readonly table");
        }
    }

    /** Arithmetic counts no bytes, so the box of a number counts when a table begins to keep it. */
    private void replace(@Nullable Object[] part, int index, @Nullable Object value) {
        if (value instanceof Double && !(part[index] instanceof Double)) {
            budget.allocateLive(Census.NUMBER_BYTES);
        }
        part[index] = value;
    }

    private void setHashed(Object key, @Nullable Object value) {
        int entry = find(key);
        if (entry >= 0) {
            replace(entries, 2 * entry + 1, value);
        } else if (value != null) {
            if (used == links.length >> 1) {
                rehash(key);
                set(key, value);
            } else {
                budget.allocateLive(Census.NUMBER_BYTES);
                append(key, value);
            }
        }
    }

    private void append(Object key, @Nullable Object value) {
        int buckets = links.length >> 1;
        int bucket = hash(key) & (buckets - 1);
        entries[2 * used] = key;
        entries[2 * used + 1] = value;
        links[buckets + used] = links[bucket];
        links[bucket] = ++used;
    }

    private static int hash(Object key) {
        return key instanceof Double d ? LuaString.mix(Double.doubleToRawLongBits(d + 0.0)) : key.hashCode();
    }

    private int find(@Nullable Object key) {
        int buckets = links.length >> 1;
        if (buckets == 0 || key == null) {
            return -1;
        }
        for (int i = links[hash(key) & (buckets - 1)]; i != 0; i = links[buckets + i - 1]) {
            Object k = entries[2 * i - 2];
            if (k == key || Operations.rawEquals(k, key)) {
                return i - 1;
            }
        }
        return -1;
    }

    /** Sizes both parts for the present keys and one more, as {@code rehash} of Lua 5.1 does. */
    private void rehash(Object extra) {
        // More than half of the array part must be in use. So larger keys need no count.
        int[] counts = new int[Math.min(MAX_ARRAY_BITS, bits(array.length + used + 1)) + 1];
        int integers = count(extra, counts);
        int total = 1;
        for (int i = 0; i < array.length; i++) {
            if (array[i] != null) {
                counts[bits(i + 1)]++;
                integers++;
                total++;
            }
        }
        for (int i = 0; i < used; i++) {
            if (entries[2 * i + 1] != null) {
                integers += count(entries[2 * i], counts);
                total++;
            }
        }
        budget.step(array.length / 8 + used / 2);
        int size = 0;
        int inArray = 0;
        int below = 0;
        for (int i = 0, power = 1; i <= MAX_ARRAY_BITS && power / 2 < integers; i++, power *= 2) {
            below += counts[i];
            if (below > power / 2) {
                size = power;
                inArray = below;
            }
        }
        if (total - inArray > 1 << MAX_ARRAY_BITS) {
            throw LuaError.unplaced("table overflow");
        }
        resize(size, total - inArray);
    }

    /** Adds a key to the counts if it could be in the array part. Entry i counts the keys from 2^(i-1) + 1 to 2^i. */
    private static int count(@Nullable Object key, int[] counts) {
        if (key instanceof Double d && d == Math.rint(d) && d >= 1 && d <= 1 << MAX_ARRAY_BITS) {
            int bits = bits((int) (double) d);
            if (bits < counts.length) {
                counts[bits]++;
            }
            return 1;
        }
        return 0;
    }

    private static int bits(int key) {
        return 32 - Integer.numberOfLeadingZeros(key - 1);
    }

    private void resize(int arraySize, int hashSize) {
        @Nullable Object[] oldArray = array;
        if (arraySize != oldArray.length) {
            budget.allocate((long) Math.max(0, arraySize - oldArray.length) * ARRAY_BYTES);
            array = Arrays.copyOf(oldArray, arraySize);
        }
        @Nullable Object[] old = entries;
        int oldUsed = used;
        resizeHash(hashSize);
        for (int i = arraySize; i < oldArray.length; i++) {
            if (oldArray[i] != null) {
                append(i + 1.0, oldArray[i]);
            }
        }
        for (int i = 0; i < oldUsed; i++) {
            Object key = old[2 * i];
            Object value = old[2 * i + 1];
            if (value != null && key != null) {
                if (key instanceof Double d && d >= 1 && d <= arraySize && d == Math.rint(d)) {
                    array[(int) (double) d - 1] = value;
                } else {
                    append(key, value);
                }
            }
        }
    }

    private void resizeHash(int size) {
        int buckets = size == 0 ? 0 : Integer.highestOneBit(2 * size - 1);
        budget.allocate((long) buckets * HASH_BYTES);
        entries = buckets == 0 ? NO_VALUES : new Object[2 * buckets];
        links = buckets == 0 ? NO_LINKS : new int[2 * buckets];
        used = 0;
    }

    /** Makes room for the keys 1 to {@code size} in the array part, for constructors of tables. */
    void reserveArray(int size) {
        if (size > array.length) {
            resize(size, used);
        }
    }

    /** Returns a number n for which t[n] is not nil and t[n + 1] is nil, or 0 if t[1] is nil: the value of {@code #t}. */
    public int length() {
        int high = array.length;
        if (high > 0 && array[high - 1] == null) {
            int low = 0;
            while (high - low > 1) {
                int middle = (low + high) >>> 1;
                if (array[middle - 1] == null) {
                    high = middle;
                } else {
                    low = middle;
                }
            }
            return low;
        }
        if (used == 0 || get(high + 1) == null) {
            return high;
        }
        int low = high + 1;
        high = 2 * low;
        while (get(high) != null) {
            low = high;
            if (high > 1 << 29) {
                return high;
            }
            high *= 2;
        }
        while (high - low > 1) {
            int middle = (low + high) >>> 1;
            if (get(middle) == null) {
                high = middle;
            } else {
                low = middle;
            }
        }
        return low;
    }

    /**
     * Returns the place after a key, for {@link #key(int)} and {@link #value(int)}; 0 if there is none.
     *
     * @param key the previous key, or null for the first place
     * @return -1 if the key is not in the table
     */
    int next(@Nullable Object key) {
        int place = 0;
        if (key != null) {
            place = place(key);
            if (place < 0) {
                return -1;
            }
        }
        return nextPlace(place);
    }

    private int place(Object key) {
        if (key instanceof Double d && d >= 1 && d <= array.length && d == Math.rint(d)) {
            return (int) (double) d;
        }
        if (key instanceof LuaString s && !budget.isFixed()) {
            countLong(s);
        }
        int entry = find(key);
        return entry < 0 ? -1 : array.length + entry + 1;
    }

    /** Returns the first place after this one whose value is not nil, or 0. */
    int nextPlace(int place) {
        int next = findNext(place);
        int gap = (next == 0 ? array.length + used : next) - place;
        if (gap > SHORT_GAP && !readOnly) {
            budget.step(gap >> 3);
        }
        return next;
    }

    private int findNext(int place) {
        int i = place;
        for (; i < array.length; i++) {
            if (array[i] != null) {
                return i + 1;
            }
        }
        for (i -= array.length; i < used; i++) {
            if (entries[2 * i + 1] != null) {
                return array.length + i + 1;
            }
        }
        return 0;
    }

    @Nullable
    Object key(int place) {
        return place <= array.length ? (Double) (double) place : entries[2 * (place - array.length - 1)];
    }

    @Nullable
    Object value(int place) {
        return place <= array.length ? array[place - 1] : entries[2 * (place - array.length - 1) + 1];
    }
}
