package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Event;
import io.raftkv.coordinator.state.Refusal;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * The lists whose events a connection wants. Without this choice, each join in a service of thousands would be pushed to all of them.
 *
 * <p>Threads: any.
 */
final class Topics {
    private enum Topic {
        MEMBERS,
        SLOTS,
        LEADERS
    }

    private final Set<Topic> wanted = new CopyOnWriteArraySet<>();

    /** Adds a topic by its name, for as long as the connection lasts. */
    void add(String name) {
        wanted.add(Arrays.stream(Topic.values())
                .filter(topic -> topic.name().equals(name))
                .findAny()
                .orElseThrow(() -> new Refusal("ERR syntax: the lists are MEMBERS, SLOTS and LEADERS")));
    }

    /** Returns whether an event belongs to a list that is wanted, or to no list. */
    boolean include(Event.Kind kind) {
        return switch (kind) {
            case MEMBER_JOIN, MEMBER_DATA, MEMBER_LEAVE -> wanted.contains(Topic.MEMBERS);
            case SLOT, SLOT_EMPTIED -> wanted.contains(Topic.SLOTS);
            case LEADER, ELECTED, LEADER_FAILED -> wanted.contains(Topic.LEADERS);
            case GRANTED, DEPOSED, MAP, LEVEL, USERS -> true;
        };
    }
}
