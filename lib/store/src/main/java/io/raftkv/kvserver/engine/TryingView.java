package io.raftkv.kvserver.engine;

import org.jspecify.annotations.Nullable;

/** The view of the present state. It lets a write run up to its first change, which it refuses by {@link LimitException#CHANGE}. */
final class TryingView extends KeyspaceView implements Tx {
    TryingView(Pages pages, KeyPaths paths) {
        super(pages, paths);
    }

    @Override
    public KeyUsage.@Nullable Source usageSource() {
        return steps.meter == null ? usageSource : null; // A try has the results of the log.
    }

    @Override
    public Rows create(Key key, Type type) {
        if (type(key) == null) {
            throw LimitException.CHANGE;
        }
        checkType(type);
        use(key);
        return new UnchangedRows(key, type);
    }

    @Override
    public boolean remove(Key key) {
        if (contains(key)) {
            throw LimitException.CHANGE;
        }
        return false;
    }

    @Override
    public void expireAt(Key key, long deadlineMs) {
        if (contains(key)) {
            throw LimitException.CHANGE;
        }
    }

    @Override
    public void select(int number) {
        if (number != database()) {
            throw LimitException.CHANGE;
        }
    }

    @Override
    public void set(Key key, byte[] value) {
        throw LimitException.CHANGE;
    }

    @Override
    public void write(Key key, long offset, byte[] part) {
        throw LimitException.CHANGE;
    }

    @Override
    public void rename(Key from, Key to) {
        throw LimitException.CHANGE;
    }

    @Override
    public void clear() {
        throw LimitException.CHANGE;
    }

    @Override
    public void move(Key key, int number) {
        throw LimitException.CHANGE;
    }

    @Override
    public void swap(int number) {
        throw LimitException.CHANGE;
    }

    private final class UnchangedRows extends StoredRows {
        UnchangedRows(Key key, Type type) {
            super(TryingView.this, key, type);
        }

        @Override
        public boolean remove(byte[] row) {
            if (contains(row)) {
                throw refusal();
            }
            return false;
        }

        @Override
        public void setTimes(FieldTimes next) {
            if (!next.equals(times())) {
                throw refusal();
            }
        }

        @Override
        RuntimeException refusal() {
            return LimitException.CHANGE;
        }
    }
}
