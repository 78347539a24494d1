package io.raftkv.kvserver.service;

import io.raftkv.access.RuleException;
import io.raftkv.access.User;
import io.raftkv.access.UserStore;
import io.raftkv.access.Users;
import io.raftkv.protocol.UserLines;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Consumer;

/** Users in memory, without a coordinator. */
public final class LocalUsers implements UserStore {
    public final Users present = new Users();
    private UserLines lines = UserLines.NONE;

    @Override
    public synchronized void set(String name, List<String> rules, Consumer<RespValue> done) {
        try {
            User before = present.find(name);
            User after = (before == null ? User.named(name) : before).with(rules);
            lines = lines.with(name, after.line());
            present.replaceAll(lines);
            done.accept(RespValue.ok());
        } catch (RuleException e) {
            done.accept(RespValue.error("ERR " + e.getMessage()));
        }
    }

    @Override
    public synchronized void delete(List<String> names, Consumer<RespValue> done) {
        int before = lines.lines().size();
        lines = lines.without(names);
        present.replaceAll(lines);
        done.accept(RespValue.integer(before - lines.lines().size()));
    }
}
