package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.engine.HeapRoom;
import io.raftkv.kvserver.engine.NoRoomException;
import io.raftkv.ledger.Claim;
import io.raftkv.ledger.Tab;
import io.raftkv.lua.LuaScript;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The part of the accounts that one state of a replica has. A received snapshot is a new state.
 *
 * <p>Threads: any.
 */
public final class ReplicaRoom implements HeapRoom, AutoCloseable {
    /** The objects of an empty replica. */
    private static final long REPLICA_BYTES = 64 << 10;
    /** The pages that the short commands of one entry can copy. */
    private static final long ENTRY_COPY_BYTES = 16 << 20;
    /** A reader may never begin, because its snapshot has failed. The replica then continues, and is closed if it does not fit. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ServerMemory memory;
    private final BooleanSupplier mayWait;
    private final Tab data;
    private final Tab feed;
    private final Tab freeSlots;
    private final Tab oldPages;
    private final Tab rest;
    private final Tab oldRest;
    private final Tab longWrite;
    private final Tab growth;
    private final Tab command;
    private final Tab arguments;
    private final Tab compiler;
    private final Tab results;
    private final Tab base;
    private final Tab dropped;

    /** The data before the present long write; {@link Long#MAX_VALUE} without one. */
    private long lastingBytes = Long.MAX_VALUE;

    private long feedBytes;
    private volatile List<LuaScript> sharedCode = List.of();
    private CommitRoom.Need commits = CommitRoom.Need.NONE;

    private int readers;
    private boolean isReferenced;
    /** The size of the state when it was dropped. */
    private long droppedBytes;
    /** How long commands have waited for the present readers. */
    private long waitedNanos;

    private boolean isClosed;

    /** @param mayWait whether the thread of the engine serves nothing else now */
    public ReplicaRoom(ServerMemory memory, BooleanSupplier mayWait) {
        this.memory = memory;
        this.mayWait = mayWait;
        this.data = memory.data.tab();
        this.feed = memory.feed.tab();
        this.freeSlots = memory.freeSlots.tab();
        this.oldPages = memory.oldPages.tab();
        this.rest = memory.data.tab();
        this.oldRest = memory.oldPages.tab();
        this.longWrite = memory.longWrites.tab();
        this.growth = memory.longWrites.tab();
        this.command = memory.longWrites.tab();
        this.arguments = memory.longWrites.tab();
        this.compiler = memory.longWrites.tab();
        this.results = memory.longWrites.tab();
        this.base = memory.base.tab();
        this.dropped = memory.droppedStates.tab();
        base.set(REPLICA_BYTES);
    }

    @Override
    public synchronized void count(long dataBytes, long freeSlotBytes, long passingBytes) {
        if (!isClosed) {
            feed.set(Math.min(dataBytes, feedBytes));
            data.set(Math.min(dataBytes - feed.bytes(), lastingBytes));
            growth.set(dataBytes - feed.bytes() - data.bytes());
            freeSlots.set(freeSlotBytes);
            oldPages.set(passingBytes);
        }
    }

    /** States how much of the engine belongs to the change feed. That part does not count against {@code maxmemory}. */
    public synchronized void countFeed(long bytes) {
        feedBytes = bytes;
        count(engineBytes(), freeSlots.bytes(), oldPages.bytes());
    }

    /** Returns the lasting memory, without what the present long write has added. */
    public synchronized long dataBytes() {
        return data.bytes() + feed.bytes() + rest.bytes();
    }

    public synchronized long engineBytes() {
        return data.bytes() + feed.bytes() + growth.bytes();
    }

    /** States the size of what the replica keeps outside its engine, such as sessions and scripts, and of what a frozen state adds to that. */
    public synchronized void countRest(long bytes, long frozenBytes) {
        oldRest.set(isClosed ? 0 : frozenBytes);
        rest.set(isClosed ? 0 : bytes);
    }

    /** States what the commits of the locked transactions will need, see {@link CommitRoom}. */
    public synchronized void countCommits(long growthBytes, long peakBytes) {
        CommitRoom.Need next = isClosed ? CommitRoom.Need.NONE : new CommitRoom.Need(growthBytes, peakBytes);
        memory.commits.replace(commits, next);
        commits = next;
    }

    /** States the code that other replicas may have too. Cheap if nothing has changed. */
    public void countShared(List<LuaScript> code) {
        if (!code.equals(sharedCode)) {
            synchronized (this) {
                List<LuaScript> next = isClosed ? List.of() : code;
                memory.sharedScripts.replace(sharedCode, next);
                sharedCode = next;
            }
        }
    }

    /**
     * States what the present long write has outside the engine. The write may still be undone. So what it adds to the engine from now on
     * lets other writes wait, and refuses none.
     *
     * @throws NoRoomException if the heap lacks that
     */
    public synchronized void countLongWrite(long bytes) {
        if (lastingBytes == Long.MAX_VALUE) {
            lastingBytes = data.bytes();
        }
        count(longWrite, bytes);
    }

    /** Counts what the long write has left in the engine as data. */
    public synchronized void endLongWrite() {
        lastingBytes = Long.MAX_VALUE;
        longWrite.set(0);
        count(engineBytes(), freeSlots.bytes(), oldPages.bytes());
    }

    /**
     * States the copies of the command that is being applied. A leader with a larger heap has reserved nothing here.
     *
     * @throws NoRoomException if the heap lacks that
     */
    public synchronized void countCommand(long bytes) {
        count(command, bytes);
    }

    /** The same, for its decoded arguments. */
    public synchronized void countArguments(long bytes) {
        count(arguments, bytes);
    }

    /** The same, for the compiler of scripts and its new code. */
    public synchronized void countCompiler(long bytes) {
        memory.compilingBytes.addAndGet((isClosed ? 0 : bytes) - compiler.bytes());
        count(compiler, bytes);
    }

    /** States the size of the results of long writes that no other account has yet. */
    public synchronized void countResults(long bytes) {
        results.set(isClosed ? 0 : bytes);
    }

    private void count(Tab passing, long bytes) {
        boolean grows = bytes > passing.bytes();
        passing.set(isClosed ? 0 : bytes);
        if (grows) {
            grew();
        }
    }

    @Override
    public boolean isShort() {
        return memory.isShort();
    }

    /** Returns whether the next entry may have to wait for the readers of a frozen state. */
    public boolean isNearlyUsedUp() {
        return memory.ledger().freeBytes() < ENTRY_COPY_BYTES;
    }

    @Override
    public synchronized boolean awaitReader() {
        if (memory.ledger().freeBytes() >= 0 || isClosed || waitedNanos > PATIENCE_NANOS || !mayWait.getAsBoolean()) {
            return false;
        }
        try {
            // Other accounts may free memory too, and do not report that.
            TimeUnit.NANOSECONDS.timedWait(this, Claim.POLL_NANOS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        waitedNanos += Claim.POLL_NANOS;
        return true;
    }

    @Override
    public synchronized void readerBegan() {
        readers++;
        countDropped();
    }

    @Override
    public synchronized void readerEnded() {
        readers--;
        countDropped();
        waitedNanos = 0;
        notifyAll();
    }

    @Override
    public synchronized void grew() {
        long left = memory.bytesUntilClosing();
        if (left < 0) {
            long own = engineBytes()
                    + freeSlots.bytes()
                    + oldPages.bytes()
                    + rest.bytes()
                    + longWrite.bytes()
                    + command.bytes()
                    + arguments.bytes()
                    + compiler.bytes();
            throw new NoRoomException(own, own + left);
        }
    }

    /** The engine is dropped. Its memory returns to the ledger when its last reader has ended. */
    public synchronized void dropEngine() {
        droppedBytes += engineBytes() + freeSlots.bytes() + oldPages.bytes();
        countDropped();
        count(0, 0, 0);
    }

    /** States whether the replica still refers to its engine after {@link #close}. That keeps the memory, as a reader does. */
    public synchronized void setReferenced(boolean next) {
        isReferenced = next && (isReferenced || !isClosed);
        countDropped();
    }

    private void countDropped() {
        dropped.set(readers > 0 || isReferenced ? droppedBytes : 0);
    }

    /** Like {@link #dropEngine}, and returns all other memory. */
    @Override
    public synchronized void close() {
        droppedBytes += rest.bytes() + oldRest.bytes();
        dropEngine();
        base.set(0);
        countRest(0, 0);
        countCommits(0, 0);
        countShared(List.of());
        longWrite.set(0);
        command.set(0);
        arguments.set(0);
        countCompiler(0);
        results.set(0);
        isClosed = true;
        notifyAll();
    }
}
