package io.raftkv.system.pressure;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The users of a server's memory, each with the accounts of the ledger that it presses. A new account needs a row here. */
// The fields are constant functions.
@SuppressWarnings("ImmutableEnumChecker")
enum User {
    PIPELINES(Writers::pipelines, "data proposals log-entries held-requests page-cache"),
    TINY_VALUES(Writers::tinyValues, "data proposals free-slots"),
    LARGE_WRITES(Writers::largeWrites, "data proposals log-entries long-writes clients plain-clients"),
    LARGE_COMMANDS(Writers::largeCommands, "data proposals long-writes free-slots"),
    ROWS_ABOVE_THE_LIMIT(Writers::rowsAboveTheLimit, "data"),
    GREEDY_SCRIPTS(Writers::greedyScripts, "data long-writes"),
    MANY_SCRIPTS(Writers::manyScripts, "data"),
    LARGE_TRANSACTIONS(Writers::largeTransactions, "transactions proposals"),
    OPEN_TRANSACTIONS(Holders::openTransactions, "transactions"),
    WATCHES(Holders::watches, "transactions"),
    TRACKING(Holders::tracking, "tracking"),
    SUBSCRIPTIONS(Holders::subscriptions, "subscriptions"),
    STUCK_SUBSCRIBERS(Holders::stuckSubscribers, "clients plain-clients messages"),
    STUCK_MONITORS(Holders::stuckMonitors, "clients plain-clients messages"),
    STUCK_READERS(Holders::stuckReaders, "clients plain-clients held-requests"),
    LARGE_READS(Holders::largeReads, "clients plain-clients page-cache"),
    CONNECTIONS(Holders::connections, "connections"),
    HALF_SENT_REQUESTS(Holders::halfSentRequests, "connections clients plain-clients"),
    BLOCKED_CLIENTS(Holders::blockedClients, "blocked-clients"),
    RDB_DOWNLOADS(Holders::rdbDownloads, "old-pages backups clients plain-clients"),
    BACKUP(Operators::backup, "old-pages dropped-states backups"),
    SLOW_BACKUP(Operators::slowBackup, "old-pages dropped-states backups"),
    ARCHIVE(Operators::archive, "old-pages backups clients"),
    SPLIT(Operators::split, "data proposals free-slots"),
    MOVE(Operators::move, "data old-pages"),
    LAGGING_FOLLOWER(Operators::laggingFollower, "log-entries old-pages"),
    RESTART(Operators::restart, "data log-entries old-pages"),
    /** Joins the users of every {@link #ACROSS_PERIOD}th seed. */
    ACROSS_SHARDS(AcrossShards::addTo, "data proposals transactions clients held-requests"),
    /** Joins the users of every {@link #FEED_PERIOD}th seed. */
    FEED(FeedReaders::addTo, "feed blocked-clients clients plain-clients"),
    /** Joins the users of every {@link #RESULTS_PERIOD}th seed. */
    LARGE_RESULTS(Writers::largeResults, "results data long-writes"),
    /** Joins the users of every {@link #ITEMS_PERIOD}th seed. */
    MANY_ITEMS(Holders::readsOfManyItems, "clients plain-clients page-cache"),
    /** Only for nodes. */
    SLOTS(Operators::slots, "coordinator");

    private static final int ACROSS_PERIOD = 5;
    private static final int FEED_PERIOD = 3;
    private static final int RESULTS_PERIOD = 7;
    private static final int ITEMS_PERIOD = 4;

    private final Consumer<Load> work;
    private final String accounts;

    User(Consumer<Load> work, String accounts) {
        this.work = work;
        this.accounts = accounts;
    }

    /** Writes the data that this user needs, and adds its clients. */
    void addTo(Load load) {
        work.accept(load);
    }

    /** Returns whether this user keeps {@link Load#victim} from replying. */
    boolean hasVictim() {
        return this == LAGGING_FOLLOWER || this == RESTART;
    }

    static Set<String> pressedAccounts() {
        return Stream.of(values())
                .flatMap(user -> Stream.of(user.accounts.split(" ")))
                .collect(Collectors.toSet());
    }

    /** Returns three to ten users. Consecutive seeds go through all rows. One user writes, because most others only press beside writes. */
    static Set<User> of(int seed, boolean onNodes) {
        SplittableRandom random = new SplittableRandom(seed);
        List<User> rest = new ArrayList<>(List.of(values()));
        rest.removeAll(List.of(ACROSS_SHARDS, FEED, LARGE_RESULTS, MANY_ITEMS, SLOTS));
        Set<User> users = EnumSet.of(
                rest.get(seed % rest.size()),
                List.of(PIPELINES, PIPELINES, TINY_VALUES, LARGE_WRITES).get(random.nextInt(4)));
        int count = 3 + random.nextInt(3);
        while (users.size() < count) {
            if (users.stream().anyMatch(User::hasVictim)) {
                rest.removeIf(User::hasVictim);
            }
            users.add(rest.remove(random.nextInt(rest.size())));
        }
        if (seed % ACROSS_PERIOD == ACROSS_PERIOD - 1) {
            users.add(ACROSS_SHARDS);
        }
        if (seed % FEED_PERIOD == 1) {
            users.add(FEED);
        }
        if (seed % RESULTS_PERIOD == RESULTS_PERIOD - 1) {
            users.add(LARGE_RESULTS);
        }
        if (seed % ITEMS_PERIOD == 2) {
            users.add(MANY_ITEMS);
        }
        if (onNodes) {
            users.add(SLOTS);
        }
        return users;
    }
}
