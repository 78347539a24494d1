package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.util.Objects;

/** The names of the encodings that Redis would choose for values of the same size. RaftKV stores all values in its own way. */
final class Encoding {
    private static final int MAX_EMBEDDED_BYTES = 44;
    private static final int MAX_PACKED_ROWS = 512;
    private static final int MAX_PACKED_SCORES = 128;
    private static final int MAX_PACKED_BYTES = 64;
    private static final int MAX_PACKED_LIST_BYTES = 8 * 1024;

    private static final int MAX_SHARED_DIGITS = 4;

    private Encoding() {}

    /** Returns the name for the value of a key that exists. */
    static String of(View view, Key key, Type type, boolean isRedis7) {
        return switch (type) {
            case STRING -> ofString(view, key);
            case HASH -> ofHash(Hash.of(view, key));
            case SET ->
                isIntegers(Members.of(view, key, type))
                        ? "intset"
                        : !isRedis7 && isPackedSet(Members.of(view, key, type)) ? "listpack" : "hashtable";
            case ZSET -> isPacked(SortedSet.of(view, key)) ? "listpack" : "skiplist";
            case LIST -> !isRedis7 && isPackedList(view, key) ? "listpack" : "quicklist";
            case STREAM -> "stream";
        };
    }

    private static String ofString(View view, Key key) {
        long length = view.length(key);
        if (length <= MAX_EMBEDDED_BYTES) {
            return Decimal.isInteger(view.get(key, 0, length)) ? "int" : "embstr";
        }
        return "raw";
    }

    private static String ofHash(Hash hash) {
        if (hash.size() > MAX_PACKED_ROWS || !areShort(hash.cursor())) {
            return "hashtable";
        }
        return hash.hasDeadlines() ? "listpackex" : "listpack";
    }

    private static boolean areShort(ScanRequest.Cursor at) {
        while (at.next()) {
            if (at.member().length > MAX_PACKED_BYTES || at.value().length > MAX_PACKED_BYTES) {
                return false;
            }
        }
        return true;
    }

    private static boolean isPacked(SortedSet set) {
        if (set.size() > MAX_PACKED_SCORES) {
            return false;
        }
        for (SortedSet.Cursor at = set.members(); at.next(); ) {
            if (at.member().length > MAX_PACKED_BYTES) {
                return false;
            }
        }
        return true;
    }

    private static boolean isPackedSet(Members members) {
        return members.size() <= MAX_PACKED_SCORES && areShort(members.at(0));
    }

    private static boolean isPackedList(View view, Key key) {
        Rows list = Objects.requireNonNull(view.rows(key, Type.LIST));
        long bytes = 0;
        for (Rows.Cursor at = list.at(0); bytes <= MAX_PACKED_LIST_BYTES && at.next(); ) {
            bytes += at.length() + 2; // With the length before and behind the element.
        }
        return bytes <= MAX_PACKED_LIST_BYTES;
    }

    private static boolean isIntegers(Members members) {
        if (members.size() > MAX_PACKED_ROWS) {
            return false;
        }
        for (Members.Cursor at = members.at(0); at.next(); ) {
            if (!Decimal.isInteger(at.member())) {
                return false;
            }
        }
        return true;
    }

    /** Returns the number of references to a value. Redis shares small integers, and returns this number for them. */
    static int references(View view, Key key, Type type) {
        boolean isShared = type == Type.STRING
                && view.length(key) <= MAX_SHARED_DIGITS
                && ofString(view, key).equals("int")
                && view.get(key, 0, 1)[0] != '-';
        return isShared ? Integer.MAX_VALUE : 1;
    }
}
