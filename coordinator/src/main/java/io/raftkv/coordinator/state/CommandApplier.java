package io.raftkv.coordinator.state;

import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FeatureLevels;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Executes one command. Each method throws a {@link Refusal} before it changes anything that a client can see.
 *
 * <p>Threads: the group's event loop.
 */
sealed class CommandApplier permits OldRules {
    private final StateData data;
    private final int leaseMs;
    /** Cluster time of the command. */
    private final long timeMs;

    /** Each is reported once, because a report visits all of its connections. */
    private final Map<String, Service> changedServices = new LinkedHashMap<>();

    private boolean rosterHasChanged;
    private boolean usersHaveChanged;

    /** @param leaseMs for new genesis records */
    CommandApplier(StateData data, int leaseMs, long timeMs) {
        this.data = data;
        this.leaseMs = leaseMs;
        this.timeMs = timeMs;
    }

    /** Returns the reply. */
    final RespValue apply(Command command) {
        return switch (command) {
            case Command.StartSession c -> startSession(c);
            case Command.SetSlotInSession c -> setSlotInSession(c);
            case Command.ChangeSlot c -> changeSlot(c);
            case Command.LeaveMember c -> leaveMember(c);
            case Command.JoinQueue c -> joinQueue(c);
            case Command.LeaveQueue c -> leaveQueue(c);
            case Command.ShareLock c -> shareLock(c);
            case Command.JoinWithData c -> joinWithData(c);
            case Command.BeginPeriod c -> beginPeriod(c);
            case Command.TryLock c -> tryLock(c);
            case Command.TakePeriod c -> takePeriod(c);
            case Command.EndPeriod c -> endPeriod(c);
            case Command.RemoveService c -> removeService(c);
            case Command.OpenSession c -> openSession(c);
            case Command.CloseSession c -> closeSession(c);
            case Command.ExpireSessions c -> expireSessions(c);
            case Command.JoinMember c -> joinMember(c);
            case Command.Elect c -> elect(c);
            case Command.SetSlot c -> setSlot(c);
            case Command.JoinGroups c -> joinGroups(c);
            case Command.LeaveGroups c -> leaveGroups(c);
            case Command.MoveShard c -> moveShard(c);
            case Command.BindServer c -> bindServer(c);
            case Command.Activate c -> activate(c);
            case Command.PlaceShard c -> placeShard(c);
            case Command.ReplaceServer c -> replaceServer(c);
            case Command.RaiseLevel _ -> raiseLevel();
            case Command.ChangeNodes c -> changeNodes(c);
            case Command.Refuse c -> refuse(c);
            case Command.CompleteNodeChange c -> completeNodeChange(c);
            case Command.UpdateNode c -> updateNode(c);
            case Command.RecoverNodes c -> recoverNodes(c);
            case Command.SetUser c -> setUser(c);
            case Command.DeleteUsers c -> deleteUsers(c);
            case Command.ChangeSettings c -> changeSettings(c);
            case Command.EditSettings c -> editSettings(c);
            case Command.NoteBackup c -> noteBackup(c);
            case Command.RaiseCounters c -> raiseCounters(c);
            case Command.DescribeServer c -> describeServer(c);
            case Command.ForceJoin c -> forceJoin(c);
            case Command.ReplaceDead c -> replaceDead(c);
            case Command.SetReplaceAfter c -> setReplaceAfter(c);
            case Command.LayoutChange c -> changeLayout(c);
            case Command.SetBalance c -> setBalance(c);
            case Command.UnpinShard c -> unpinShard(c);
            case Command.PlannedSplit c -> plannedSplit(c);
            case Command.PlannedMove c -> plannedMove(c);
            case Command.BindNode c -> bindNode(c);
            case Command.SetNodeGoal c -> setNodeGoal(c);
            case Command.PlaceNodes c -> placeNodes(c);
        };
    }

    /** Ends the command, and reports what it has changed. */
    void finish(CoordinatorState.Observer observer) {
        if (!Feature.SERVICES.isIn(data.level)) {
            changedServices.values().forEach(service -> service.events().trim());
        }
        changedServices.keySet().forEach(observer::eventsAdded);
        if (rosterHasChanged) {
            observer.membersChanged();
        }
        if (usersHaveChanged) {
            observer.usersChanged(data.users);
        }
    }

    final Service service(String name) {
        Service found = data.services.get(name);
        if (found == null) {
            if (!hasRoomFor(name)) {
                throw Refusal.refused("there can be " + Limits.MAX_SERVICES + " services");
            }
            found = new Service(data.lastRemovedEvent);
            data.services.put(name, found);
        }
        if (changedServices.put(name, found) == null) {
            // Before the command and not after it: connected clients get all its events, however many there are.
            found.events().trim();
        }
        return found;
    }

    /** Returns whether there may be a further service. Frees the names that are not in use if that is necessary. */
    boolean hasRoomFor(String name) {
        if (data.services.size() >= Limits.MAX_SERVICES && Feature.SERVICES.isIn(data.level)) {
            Set<String> inUse = new HashSet<>();
            data.sessions.values().forEach(session -> inUse.add(session.service()));
            data.services.entrySet().stream()
                    .filter(old -> old.getValue().isBlank() && !inUse.contains(old.getKey()))
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(this::remove);
            if (name.equals(ShardRouting.SERVICE)) {
                return true; // Other services must not keep the KV servers from starting.
            }
        }
        return data.services.size() < Limits.MAX_SERVICES;
    }

    private void remove(String name) {
        Service removed = Objects.requireNonNull(data.services.remove(name));
        data.lastRemovedEvent = Math.max(data.lastRemovedEvent, removed.events().lastSeq());
    }

    private RespValue removeService(Command.RemoveService command) {
        String name = command.service();
        if (name.equals(ShardRouting.SERVICE)) {
            throw Refusal.refused("service " + name + " belongs to the KV servers");
        }
        if (!data.services.containsKey(name)) {
            throw Refusal.error("there is no service " + name);
        }
        long sessions = data.sessions.values().stream()
                .filter(session -> session.service().equals(name))
                .count();
        if (sessions > 0) {
            throw Refusal.refused(
                    "service " + name + " is in use; stop its programs first (sessions: " + sessions + ")");
        }
        remove(name);
        data.periods.removeAll(name);
        return RespValue.ok();
    }

    private ServiceSession session(long id) {
        ServiceSession session = data.sessions.get(id);
        if (session == null) {
            throw Refusal.sessionExpired(id);
        }
        return session;
    }

    private RespValue openSession(Command.OpenSession command) {
        if (data.sessions.size() >= Limits.MAX_SESSIONS) {
            throw Refusal.busy("there are " + Limits.MAX_SESSIONS + " sessions; retry later");
        }
        Service service = service(command.service());
        long id = data.nextSession++;
        data.sessions.put(id, new ServiceSession(id, command.service(), command.timeoutMs(), null));
        return RespValue.array(
                RespValue.integer(id), RespValue.integer(service.events().lastSeq()));
    }

    private RespValue startSession(Command.StartSession command) {
        if (data.nextSession < Command.StartSession.MIN_ID) {
            data.nextSession = Math.max(data.nextSession, command.firstId());
        }
        List<RespValue> opened = openSession(command.open()).asList();
        Service service = service(command.open().service());
        return RespValue.array(
                opened.get(0), opened.get(1), RespValue.integer(service.epoch()), RespValue.integer(service.leader()));
    }

    private RespValue closeSession(Command.CloseSession command) {
        end(command.session());
        return RespValue.ok();
    }

    private RespValue expireSessions(Command.ExpireSessions command) {
        command.sessions().forEach(this::end);
        return RespValue.ok();
    }

    private void end(long id) {
        ServiceSession session = data.sessions.remove(id);
        if (session != null) {
            leave(session);
            service(session.service()).sessionEnded(session);
        }
    }

    /**
     * Reports that a session no longer has its address, unless another session has the same. Otherwise a member that has restarted
     * would be reported as gone when its old session times out.
     */
    private void leave(ServiceSession session) {
        ServiceSession.Member member = session.member();
        if (member == null) {
            return;
        }
        boolean isShared = data.removeAddress(session, member);
        if (!isShared || !Feature.SERVICES.isIn(data.level)) {
            service(session.service()).memberLeft(session.id(), member.address());
        }
        // An address has the data of its newest session.
        ServiceSession newest = data.newestAt(session.service(), member.address());
        ServiceSession.Member heir = newest == null || newest.id() > session.id() ? null : newest.member();
        if (newest != null && heir != null && !heir.data().equals(member.data())) {
            service(session.service()).dataChanged(newest, heir);
        }
    }

    private RespValue joinMember(Command.JoinMember command) {
        return join(command, Bytes.EMPTY);
    }

    private RespValue joinWithData(Command.JoinWithData command) {
        return join(command.join(), command.data());
    }

    private RespValue join(Command.JoinMember command, Bytes memberData) {
        ServiceSession session = session(command.session());
        Bytes address = memberAddress(session.service(), command.address());
        ServiceSession.Member before = session.member();
        ServiceSession.Member member =
                new ServiceSession.Member(command.index(), address.compact(), memberData.compact());
        if (member.equals(before)) {
            return RespValue.ok();
        }
        ServiceSession newest = data.newestAt(session.service(), address);
        ServiceSession.Member newer = newest != null && newest.id() > session.id() ? newest.member() : null;
        if (before == null || !before.isAt(member)) {
            leave(session);
            service(session.service()).memberJoined(session, member, (newer == null ? member : newer).data());
            replace(session.withMember(member));
        } else {
            data.removeAddress(session, before);
            replace(session.withMember(member));
            if (newer == null) {
                service(session.service()).dataChanged(session, member);
            }
        }
        return RespValue.ok();
    }

    Bytes memberAddress(String service, Bytes address) {
        return Names.memberAddress(service, address);
    }

    private RespValue leaveMember(Command.LeaveMember command) {
        ServiceSession session = session(command.session());
        leave(session);
        replace(session.withMember(null));
        return RespValue.ok();
    }

    /** Stores a session whose membership has changed. */
    private void replace(ServiceSession changed) {
        data.sessions.put(changed.id(), changed);
        data.addAddress(changed);
        if (Feature.SERVICES.isIn(data.level)) {
            service(changed.service()).addressChanged(changed);
        }
    }

    private RespValue joinQueue(Command.JoinQueue command) {
        return claim(command, 1);
    }

    private RespValue shareLock(Command.ShareLock command) {
        return claim(command.join(), command.limit());
    }

    private RespValue tryLock(Command.TryLock command) {
        Command.JoinQueue join = command.claim().join();
        RoleQueues roles = service(session(join.session()).service()).roles;
        if (!roles.mustWait(join, command.claim().limit())) {
            return shareLock(command.claim());
        }
        roles.leave(join.session(), join.claim());
        return RespValue.array(RespValue.integer(0), RespValue.integer(0));
    }

    private RespValue claim(Command.JoinQueue command, int limit) {
        Service service = service(session(command.session()).service());
        return service.roles.join(command, limit, total(each -> each.roles.bytes()), this::nextToken);
    }

    private RespValue beginPeriod(Command.BeginPeriod command) {
        return data.periods.begin(command, timeMs);
    }

    private RespValue takePeriod(Command.TakePeriod command) {
        Service service = data.services.get(command.service());
        if (service == null || !service.roles.isHeld(command.token())) {
            throw notHeld(command.token());
        }
        return data.periods.take(command, service.roles::isHeld, timeMs);
    }

    private RespValue endPeriod(Command.EndPeriod command) {
        return RespValue.integer(data.periods.end(command) ? 1 : 0);
    }

    private static Refusal notHeld(long token) {
        return Refusal.fenced("no leader and no lock of this service has the token " + token);
    }

    /** Tokens follow the cluster time in microseconds. So they also rise if a new cluster takes the place of a lost one. */
    private long nextToken() {
        data.lastToken = Math.max(data.lastToken + 1, timeMs * 1_000);
        return data.lastToken;
    }

    private RespValue leaveQueue(Command.LeaveQueue command) {
        service(session(command.session()).service()).roles.leave(command.session(), command.claim());
        return RespValue.ok();
    }

    private RespValue elect(Command.Elect command) {
        ServiceSession session = session(command.session());
        return service(session.service()).elect(session, command.epoch(), data.level);
    }

    RespValue setSlot(Command.SetSlot command) {
        Service service = service(command.service());
        service.checkEpoch(command.claim());
        service.slots.set(command, total(each -> each.slots.textBytes()), data.level);
        return RespValue.ok();
    }

    private RespValue changeSlot(Command.ChangeSlot command) {
        if (command.owner() != 0 && !session(command.owner()).service().equals(command.service())) {
            throw Refusal.error("session " + command.owner() + " belongs to another service");
        }
        Service service = service(command.service());
        if (command.token() != 0 && !service.roles.isHeld(command.token())) {
            throw notHeld(command.token());
        }
        return service.slots.change(command, total(each -> each.slots.textBytes()));
    }

    private long total(ToLongFunction<Service> size) {
        long total = 0;
        for (Service service : data.services.values()) {
            total += size.applyAsLong(service);
        }
        return total;
    }

    private RespValue setSlotInSession(Command.SetSlotInSession command) {
        session(command.session());
        return setSlot(command.write());
    }

    private RespValue joinGroups(Command.JoinGroups command) {
        data.planner.checkZones(command, data.shards.ids());
        data.shards.join(command);
        return mapChanged();
    }

    private RespValue forceJoin(Command.ForceJoin command) {
        data.shards.join(command.join());
        return mapChanged();
    }

    private RespValue leaveGroups(Command.LeaveGroups command) {
        data.shards.leave(command);
        return mapChanged();
    }

    private RespValue moveShard(Command.MoveShard command) {
        data.shards.move(command);
        if (Feature.SPLITS.isIn(data.level)) {
            data.planner.balancing = data.planner.balancing.pinned(command.shard(), command.gid());
        }
        return mapChanged();
    }

    private RespValue changeLayout(Command.LayoutChange command) {
        List<Migration> running = data.shards.current().layout().migrations();
        if (!data.shards.changeLayout(command)) {
            return RespValue.integer(data.shards.current().version());
        }
        if (command instanceof Command.EndMigration end) {
            running.stream()
                    .filter(ended -> ended.id() == end.id() && !ended.isMerge())
                    .filter(split -> split.isCancelled() || end.bounds().isEmpty())
                    .forEach(split -> data.planner.balancing = data.planner.balancing.stopped(split.source(), timeMs));
        }
        return mapChanged();
    }

    private RespValue setBalance(Command.SetBalance command) {
        Balancing before = data.planner.balancing;
        data.planner.balancing = before.with(before.settings().with(command.name(), command.value()));
        return RespValue.ok();
    }

    private RespValue unpinShard(Command.UnpinShard command) {
        data.planner.balancing = data.planner.balancing.unpinned(command.shard());
        return RespValue.ok();
    }

    private RespValue plannedSplit(Command.PlannedSplit command) {
        checkBalancing(command);
        data.shards.changeLayout(new Command.SplitShard(command.shard(), command.firstSlot()));
        return done(command);
    }

    private RespValue plannedMove(Command.PlannedMove command) {
        checkBalancing(command);
        List<Integer> before = data.shards.current().gids();
        data.shards.move(new Command.MoveShard(command.shard(), command.gid()));
        data.planner.balancing = data.planner.balancing.moved(command.shard(), before.get(command.shard()), timeMs);
        return done(command);
    }

    private void checkBalancing(Command.Planned command) {
        if (data.shards.current().version() != command.mapVersion()
                || data.planner.balancing.settings().mode() != BalanceSettings.Mode.ON) {
            throw Refusal.refused("the shard map or the settings have changed");
        }
    }

    private RespValue done(Command.Planned command) {
        data.planner.note(new Plan.Done(timeMs, command.action(), command.reason()));
        return mapChanged();
    }

    private RespValue mapChanged() {
        data.planner.balancing = data.planner.balancing.following(data.shards.current());
        return inform(Event.Kind.MAP, data.shards.current().version());
    }

    /** Adds an event to all services. */
    private RespValue inform(Event.Kind kind, long number) {
        data.services.keySet().forEach(name -> service(name).events().add(kind, List.of(Service.number(number)), 0, 0));
        return RespValue.integer(number);
    }

    private RespValue bindServer(Command.BindServer command) {
        refuseBelowLevel(command.address(), command.featureLevel());
        data.shards.bind(command);
        if (data.shards.setLevel(command.server(), command.featureLevel())) {
            data.levelChangedMs = timeMs;
        }
        return RespValue.ok();
    }

    private RespValue bindNode(Command.BindNode command) {
        Command.BindServer bind = command.bind();
        refuseBelowLevel(bind.address(), bind.featureLevel());
        if (data.shards.prepareAddress(bind, data::isUp)) {
            mapChanged();
        }
        bindServer(bind);
        data.nodes.add(bind.server(), data.shards.ids().values());
        return RespValue.ok();
    }

    private RespValue setNodeGoal(Command.SetNodeGoal command) {
        data.nodes.set(command, data.inventory());
        return RespValue.ok();
    }

    private RespValue placeNodes(Command.PlaceNodes command) {
        if (data.shards.current().version() != command.mapVersion()) {
            throw Refusal.refused("the shard map has changed");
        }
        data.shards.regroup(command.gid(), command.addresses());
        return done(command);
    }

    private void refuseBelowLevel(String process, int level) {
        if (level < data.level) {
            throw Refusal.refused(FeatureLevel.tooLow(process, level, data.level));
        }
    }

    private RespValue raiseLevel() {
        FeatureLevels levels = data.levels();
        List<String> older = levels.older();
        if (!older.isEmpty()) {
            throw Refusal.refused("the upgrade cannot be finished: " + String.join(", ", older)
                    + " still run an older release; restart them with the new release, or remove them");
        }
        if (!levels.isUnfinished()) {
            return RespValue.integer(data.level);
        }
        data.level = levels.newest();
        return inform(Event.Kind.LEVEL, data.level);
    }

    private RespValue activate(Command.Activate command) {
        return data.shards.activate(command, leaseMs).toReply();
    }

    RespValue placeShard(Command.PlaceShard command) {
        data.shards.place(command.placement());
        return RespValue.ok();
    }

    private RespValue replaceServer(Command.ReplaceServer command) {
        data.shards.replace(command);
        return mapChanged();
    }

    private RespValue describeServer(Command.DescribeServer command) {
        data.planner.describe(command, data.shards.ids().values());
        return RespValue.ok();
    }

    private RespValue replaceDead(Command.ReplaceDead command) {
        Inventory now = data.inventory();
        Inventory.Server dead = now.servers().get(command.address());
        Inventory.Server successor = now.servers().get(command.successor());
        if (now.map().version() != command.mapVersion() || now.replaceAfterMs() == 0) {
            throw Refusal.refused("the shard map or the settings have changed");
        } else if (dead == null || dead.gid() == 0 || dead.isUp()) {
            throw Refusal.refused(command.address() + " is no dead server of a group");
        } else if (dead.equals(successor)) {
            data.shards.replace(new Command.ReplaceServer(dead.address()));
        } else if (successor == null || !successor.isSpare()) {
            throw Refusal.refused(command.successor() + " is no spare server that is up");
        } else {
            data.shards.substitute(dead.address(), successor.address());
        }
        data.planner.lastReplacementMs = timeMs;
        return done(command);
    }

    private RespValue setReplaceAfter(Command.SetReplaceAfter command) {
        data.planner.replaceAfterMs = command.ms();
        return RespValue.ok();
    }

    private RespValue changeNodes(Command.ChangeNodes command) {
        Node joins = command.joins();
        if (joins != null) {
            refuseBelowLevel(joins.toString(), joins.level());
        }
        long version = data.members.change(command);
        if (joins != null) {
            data.levelChangedMs = timeMs;
        }
        rosterHasChanged = true;
        return RespValue.integer(version);
    }

    private RespValue refuse(Command.Refuse command) {
        throw new Refusal(command.error());
    }

    private RespValue completeNodeChange(Command.CompleteNodeChange command) {
        data.members.complete(command);
        rosterHasChanged = true;
        return RespValue.ok();
    }

    private RespValue updateNode(Command.UpdateNode command) {
        refuseBelowLevel(command.node().toString(), command.node().level());
        Node before = data.members.node(command.node().id());
        data.members.update(command.node());
        if (before != null && before.level() != command.node().level()) {
            data.levelChangedMs = timeMs;
        }
        rosterHasChanged = true;
        return RespValue.ok();
    }

    private RespValue recoverNodes(Command.RecoverNodes command) {
        data.members.recover(command.nodes());
        rosterHasChanged = true;
        List.copyOf(data.sessions.keySet()).forEach(this::end);
        data.nextSession += Limits.RECOVERY_GAP;
        List.copyOf(data.services.keySet()).forEach(name -> service(name).skipEpochs());
        if (Feature.SERVICES.isIn(data.level)) {
            data.services.values().forEach(service -> service.events().skip());
            data.lastRemovedEvent += Limits.RECOVERY_GAP;
            data.lastToken += Limits.RECOVERY_GAP;
            data.settings = new SettingValues(
                    data.settings.version() + Limits.RECOVERY_GAP, data.settings.values(), data.settings.sources());
        }
        data.shards.skipVersions();
        mapChanged();
        if (Feature.USERS.isIn(data.level)) {
            changeUsers(data.users.skipVersions(Limits.RECOVERY_GAP));
        }
        return RespValue.ok();
    }

    private RespValue setUser(Command.SetUser command) {
        UserLines users = data.users;
        if (!Objects.equals(users.lines().get(command.name()), command.expected())) {
            throw new Refusal(Refusal.CHANGED + " user " + command.name() + " was changed at the same time; retry");
        }
        UserLines changed = users.with(command.name(), command.line());
        long bytes = changed.lines().entrySet().stream()
                .mapToLong(user -> user.getKey().length() + user.getValue().length())
                .sum();
        if (changed.lines().size() > Limits.MAX_USERS || bytes > Limits.MAX_USER_BYTES) {
            throw Refusal.refused("there can be " + Limits.MAX_USERS + " users with " + (Limits.MAX_USER_BYTES >> 20)
                    + " MiB of rules; delete users, or give them fewer rules");
        }
        changeUsers(changed);
        return RespValue.ok();
    }

    private RespValue deleteUsers(Command.DeleteUsers command) {
        UserLines changed = data.users.without(command.names());
        int deleted = data.users.lines().size() - changed.lines().size();
        if (deleted > 0) {
            changeUsers(changed);
        }
        return RespValue.integer(deleted);
    }

    private RespValue changeSettings(Command.ChangeSettings command) {
        SortedMap<String, SettingSource> sources = new TreeMap<>();
        if (Feature.SETTING_SOURCES.isIn(data.level)) {
            command.values().keySet().forEach(name -> sources.put(name, SettingSource.COMMAND));
        }
        return store(data.settings.with(command.values(), sources));
    }

    private RespValue editSettings(Command.EditSettings command) {
        if (command.version() != data.settings.version()) {
            throw new Refusal(Refusal.CHANGED + " the settings were changed at the same time; read them again");
        }
        SortedMap<String, String> values = new TreeMap<>();
        SortedMap<String, SettingSource> sources = new TreeMap<>();
        for (SettingEdit edit : command.edits()) {
            values.put(edit.name(), edit.value());
            sources.put(edit.name(), edit.source());
        }
        return store(data.settings.with(values, sources));
    }

    private RespValue store(SettingValues changed) {
        long chars = changed.values().entrySet().stream()
                .mapToLong(setting -> setting.getKey().length()
                        + setting.getValue().length()
                        + changed.sourceOf(setting.getKey()).place().length())
                .sum();
        if (chars > Limits.MAX_SETTING_CHARS) {
            throw Refusal.refused("all settings together can have " + Limits.MAX_SETTING_CHARS + " characters");
        }
        data.settings = changed;
        return RespValue.ok();
    }

    private RespValue noteBackup(Command.NoteBackup command) {
        // The clock of the client may be ahead, and would then hide an old backup.
        data.lastBackupMs = Math.max(data.lastBackupMs, Math.min(command.timeMs(), timeMs));
        return RespValue.ok();
    }

    private RespValue raiseCounters(Command.RaiseCounters command) {
        long added = command.epochs().keySet().stream()
                .filter(name -> !data.services.containsKey(name))
                .count();
        if (added > 0 && data.services.size() + added > Limits.MAX_SERVICES) {
            throw Refusal.refused("there can be " + Limits.MAX_SERVICES + " services");
        }
        data.lastToken = Math.max(data.lastToken, command.token());
        data.lastRemovedEvent = Math.max(data.lastRemovedEvent, command.event());
        command.epochs().forEach((name, epoch) -> service(name).raiseEpoch(epoch));
        return RespValue.ok();
    }

    private void changeUsers(UserLines changed) {
        data.users = changed;
        usersHaveChanged = true;
        inform(Event.Kind.USERS, changed.version());
    }
}
