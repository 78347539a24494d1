package io.raftkv.coordinator.service;

import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The peers that a test adds. */
public final class FakePeers implements DiscoveredPeers {
    static final FakePeers NONE = new FakePeers();

    final Set<Long> reachable = new TreeSet<>();
    final List<NodeAnnouncement> announcements = new ArrayList<>();
    final List<String> sought = new ArrayList<>();

    @Override
    public Set<Long> reachable() {
        return reachable;
    }

    @Override
    public List<NodeAnnouncement> announcements() {
        return announcements;
    }

    @Override
    public void searchFor(String address) {
        sought.add(address);
    }

    @Override
    public String addressOf(long node) {
        return "node " + node;
    }

    @Override
    public String whyNoLeader() {
        return "no node is reachable";
    }
}
