package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.raft.Bytes;

/**
 * Encodes commands for the log.
 *
 * <pre>u8 level of the {@linkplain Command#feature feature} | u8 tag | fields of the command</pre>
 *
 * <p>Threads: any; no state.
 */
public final class CommandCodec {
    /** The level of commands that were converted from the first format, see {@link OldRules}. */
    public static final int CONVERTED = 0;

    private static final int OPEN_SESSION = 1;
    private static final int CLOSE_SESSION = 2;
    private static final int EXPIRE_SESSIONS = 3;
    private static final int JOIN_MEMBER = 4;
    private static final int ELECT = 5;
    private static final int SET_SLOT = 6;
    private static final int JOIN_GROUPS = 7;
    private static final int LEAVE_GROUPS = 8;
    private static final int MOVE_SHARD = 9;
    private static final int BIND_SERVER = 10;
    private static final int ACTIVATE = 11;
    private static final int PLACE_SHARD = 12;
    private static final int REPLACE_SERVER = 13;
    private static final int RAISE_LEVEL = 14;
    private static final int CHANGE_NODES = 20;
    private static final int COMPLETE_NODE_CHANGE = 21;
    private static final int UPDATE_NODE = 22;
    private static final int RECOVER_NODES = 23;
    private static final int REFUSE = 24;
    private static final int SET_USER = 30;
    private static final int DELETE_USERS = 31;
    private static final int START_SESSION = 40;
    private static final int SET_SLOT_IN_SESSION = 41;
    private static final int CHANGE_SLOT = 42;
    private static final int LEAVE_MEMBER = 43;
    private static final int JOIN_QUEUE = 44;
    private static final int LEAVE_QUEUE = 45;
    private static final int REMOVE_SERVICE = 46;
    private static final int CHANGE_SETTINGS = 47;
    private static final int NOTE_BACKUP = 48;
    private static final int RAISE_COUNTERS = 49;
    private static final int DESCRIBE_SERVER = 50;
    private static final int FORCE_JOIN = 51;
    private static final int REPLACE_DEAD = 52;
    private static final int SET_REPLACE_AFTER = 53;
    private static final int SPLIT_SHARD = 54;
    private static final int MERGE_SHARD = 55;
    private static final int CANCEL_MIGRATION = 56;
    private static final int END_MIGRATION = 57;
    private static final int SET_BALANCE = 58;
    private static final int UNPIN_SHARD = 59;
    private static final int PLANNED_SPLIT = 60;
    private static final int PLANNED_MOVE = 61;
    private static final int SHARE_LOCK = 62;
    private static final int JOIN_WITH_DATA = 63;
    private static final int BEGIN_PERIOD = 64;
    private static final int BIND_NODE = 65;
    private static final int SET_NODE_GOAL = 66;
    private static final int PLACE_NODES = 67;
    private static final int TRY_LOCK = 68;
    private static final int TAKE_PERIOD = 69;
    private static final int END_PERIOD = 70;
    private static final int EDIT_SETTINGS = 71;

    private CommandCodec() {}

    public static Bytes encode(Command command) {
        WireWriter out = new WireWriter().u8(command.feature().level());
        write(out, command);
        return out.toBytes();
    }

    /**
     * Decodes a command.
     *
     * @param ownLevel the highest level that this process can read
     * @throws WireException if the command is malformed or has a higher level
     */
    public static Command decode(Bytes bytes, int ownLevel) {
        WireReader in = new WireReader(bytes);
        int level = in.u8();
        if (level > ownLevel) {
            throw new WireException(FeatureLevel.tooLow("this coordinator node", ownLevel, level));
        }
        Command command = decode(in.u8(), in);
        in.end();
        return command;
    }

    private static Command decode(int tag, WireReader in) {
        return switch (tag) {
            case OPEN_SESSION -> openSession(in);
            case START_SESSION -> new Command.StartSession(openSession(in), in.i64());
            case CLOSE_SESSION -> new Command.CloseSession(in.i64());
            case EXPIRE_SESSIONS -> new Command.ExpireSessions(in.list(WireReader::i64));
            case JOIN_MEMBER -> joinMember(in);
            case JOIN_WITH_DATA -> new Command.JoinWithData(joinMember(in), in.bytes());
            case ELECT -> new Command.Elect(in.i64(), in.i32());
            case SET_SLOT -> setSlot(in);
            case SET_SLOT_IN_SESSION -> new Command.SetSlotInSession(in.i64(), setSlot(in));
            case CHANGE_SLOT ->
                new Command.ChangeSlot(
                        in.text(), in.i32(), in.optional(WireReader::bytes), in.i64(), in.i64(), in.i64(), in.bool());
            case LEAVE_MEMBER -> new Command.LeaveMember(in.i64());
            case JOIN_QUEUE -> joinQueue(in);
            case SHARE_LOCK -> new Command.ShareLock(joinQueue(in), in.i32());
            case BEGIN_PERIOD -> new Command.BeginPeriod(in.text(), in.text(), in.i64(), in.bool());
            case TRY_LOCK -> new Command.TryLock(new Command.ShareLock(joinQueue(in), in.i32()));
            case TAKE_PERIOD -> new Command.TakePeriod(in.text(), in.text(), in.i64(), in.bool(), rule(in), in.i64());
            case END_PERIOD -> new Command.EndPeriod(in.text(), in.text(), in.i64(), in.i64(), in.bool());
            case LEAVE_QUEUE -> new Command.LeaveQueue(in.i64(), in.i64());
            case CHANGE_SETTINGS -> new Command.ChangeSettings(RecordCodec.settings(in));
            case EDIT_SETTINGS ->
                new Command.EditSettings(
                        in.i64(), in.list(i -> new SettingEdit(i.text(), i.text(), RecordCodec.settingSource(i))));
            case NOTE_BACKUP -> new Command.NoteBackup(in.i64());
            case RAISE_COUNTERS ->
                new Command.RaiseCounters(in.i64(), in.i64(), RecordCodec.map(in, WireReader::text, WireReader::i32));
            case DESCRIBE_SERVER -> new Command.DescribeServer(in.i64(), RecordCodec.placementSettings(in));
            case FORCE_JOIN -> new Command.ForceJoin(new Command.JoinGroups(RecordCodec.groups(in)));
            case REPLACE_DEAD -> new Command.ReplaceDead(in.i64(), in.text(), in.text(), in.text());
            case SET_REPLACE_AFTER -> new Command.SetReplaceAfter(in.i64());
            case SPLIT_SHARD -> new Command.SplitShard(in.i32(), in.i32());
            case MERGE_SHARD -> new Command.MergeShard(in.i32(), in.i32());
            case CANCEL_MIGRATION -> new Command.CancelMigration(in.i32());
            case END_MIGRATION -> new Command.EndMigration(in.i64(), in.bool(), in.list(WireReader::i32));
            case SET_BALANCE -> new Command.SetBalance(in.text(), in.text());
            case UNPIN_SHARD -> new Command.UnpinShard(in.i32());
            case PLANNED_SPLIT -> new Command.PlannedSplit(in.i64(), in.i32(), in.i32(), in.text());
            case PLANNED_MOVE -> new Command.PlannedMove(in.i64(), in.i32(), in.i32(), in.text());
            case REMOVE_SERVICE -> new Command.RemoveService(in.text());
            case JOIN_GROUPS -> new Command.JoinGroups(RecordCodec.groups(in));
            case LEAVE_GROUPS -> new Command.LeaveGroups(in.list(WireReader::i32));
            case MOVE_SHARD -> new Command.MoveShard(in.i32(), in.i32());
            case BIND_SERVER -> bindServer(in);
            case BIND_NODE -> new Command.BindNode(bindServer(in));
            case SET_NODE_GOAL -> new Command.SetNodeGoal(in.text(), NodeGoal.read(in));
            case PLACE_NODES ->
                new Command.PlaceNodes(in.i64(), in.i32(), in.list(WireReader::text), in.text(), in.text());
            case ACTIVATE -> new Command.Activate(in.i32());
            case PLACE_SHARD -> new Command.PlaceShard(RecordCodec.placement(in));
            case REPLACE_SERVER -> new Command.ReplaceServer(in.text());
            case RAISE_LEVEL -> new Command.RaiseLevel();
            case CHANGE_NODES -> new Command.ChangeNodes(in.optional(Node::read), in.i64());
            case COMPLETE_NODE_CHANGE -> new Command.CompleteNodeChange(in.i64(), in.list(WireReader::i64));
            case UPDATE_NODE -> new Command.UpdateNode(Node.read(in));
            case RECOVER_NODES -> new Command.RecoverNodes(in.list(WireReader::i64));
            case REFUSE -> new Command.Refuse(in.text());
            case SET_USER -> new Command.SetUser(in.text(), in.optional(WireReader::text), in.text());
            case DELETE_USERS -> new Command.DeleteUsers(in.list(WireReader::text));
            default -> throw new WireException("no command has the tag " + tag);
        };
    }

    private static Command.OpenSession openSession(WireReader in) {
        return new Command.OpenSession(in.text(), in.i32());
    }

    private static Command.BindServer bindServer(WireReader in) {
        return new Command.BindServer(in.text(), in.i64(), in.u8());
    }

    private static Command.JoinMember joinMember(WireReader in) {
        return new Command.JoinMember(in.i64(), in.i32(), in.bytes());
    }

    private static Command.TakePeriod.Rule rule(WireReader in) {
        Command.TakePeriod.Rule[] rules = Command.TakePeriod.Rule.values();
        int number = in.u8();
        if (number >= rules.length) {
            throw new WireException("unknown rule of a period: " + number);
        }
        return rules[number];
    }

    private static Command.JoinQueue joinQueue(WireReader in) {
        return new Command.JoinQueue(in.i64(), in.i64(), Role.read(in), in.bytes());
    }

    private static Command.SetSlot setSlot(WireReader in) {
        return new Command.SetSlot(
                in.text(),
                in.i32(),
                in.bytes(),
                in.optional(i -> new Command.EpochClaim(i.i64(), i.i32())),
                in.optional(RecordCodec::fence),
                in.bool());
    }

    private static void write(WireWriter out, Command command) {
        switch (command) {
            case Command.OpenSession c -> out.u8(OPEN_SESSION).text(c.service()).i32(c.timeoutMs());
            case Command.StartSession c ->
                out.u8(START_SESSION)
                        .text(c.open().service())
                        .i32(c.open().timeoutMs())
                        .i64(c.firstId());
            case Command.CloseSession c -> out.u8(CLOSE_SESSION).i64(c.session());
            case Command.ExpireSessions c -> out.u8(EXPIRE_SESSIONS).list(c.sessions(), WireWriter::i64);
            case Command.JoinMember c -> fields(out.u8(JOIN_MEMBER), c);
            case Command.JoinWithData c ->
                fields(out.u8(JOIN_WITH_DATA), c.join()).bytes(c.data());
            case Command.Elect c -> out.u8(ELECT).i64(c.session()).i32(c.epoch());
            case Command.SetSlot c -> fields(out.u8(SET_SLOT), c);
            case Command.SetSlotInSession c ->
                fields(out.u8(SET_SLOT_IN_SESSION).i64(c.session()), c.write());
            case Command.ChangeSlot c ->
                out.u8(CHANGE_SLOT)
                        .text(c.service())
                        .i32(c.index())
                        .optional(c.text(), WireWriter::bytes)
                        .i64(c.version())
                        .i64(c.owner())
                        .i64(c.token())
                        .bool(c.force());
            case Command.LeaveMember c -> out.u8(LEAVE_MEMBER).i64(c.session());
            case Command.JoinQueue c -> fields(out.u8(JOIN_QUEUE), c);
            case Command.ShareLock c -> fields(out.u8(SHARE_LOCK), c.join()).i32(c.limit());
            case Command.BeginPeriod c ->
                out.u8(BEGIN_PERIOD)
                        .text(c.service())
                        .text(c.name())
                        .i64(c.lengthMs())
                        .bool(c.isAligned());
            case Command.TryLock c ->
                fields(out.u8(TRY_LOCK), c.claim().join()).i32(c.claim().limit());
            case Command.TakePeriod c ->
                out.u8(TAKE_PERIOD)
                        .text(c.service())
                        .text(c.name())
                        .i64(c.lengthMs())
                        .bool(c.isAligned())
                        .u8(c.rule().ordinal())
                        .i64(c.token());
            case Command.EndPeriod c ->
                out.u8(END_PERIOD)
                        .text(c.service())
                        .text(c.name())
                        .i64(c.beginMs())
                        .i64(c.token())
                        .bool(c.isDone());
            case Command.LeaveQueue c -> out.u8(LEAVE_QUEUE).i64(c.session()).i64(c.claim());
            case Command.RemoveService c -> out.u8(REMOVE_SERVICE).text(c.service());
            case Command.JoinGroups c -> RecordCodec.writeGroups(out.u8(JOIN_GROUPS), c.groups());
            case Command.LeaveGroups c -> out.u8(LEAVE_GROUPS).list(c.gids(), WireWriter::i32);
            case Command.MoveShard c -> out.u8(MOVE_SHARD).i32(c.shard()).i32(c.gid());
            case Command.BindServer c -> fields(out.u8(BIND_SERVER), c);
            case Command.BindNode c -> fields(out.u8(BIND_NODE), c.bind());
            case Command.SetNodeGoal c ->
                out.u8(SET_NODE_GOAL).text(c.address()).u8(c.goal().ordinal());
            case Command.PlaceNodes c ->
                out.u8(PLACE_NODES)
                        .i64(c.mapVersion())
                        .i32(c.gid())
                        .list(c.addresses(), WireWriter::text)
                        .text(c.action())
                        .text(c.reason());
            case Command.Activate c -> out.u8(ACTIVATE).i32(c.shard());
            case Command.PlaceShard c -> RecordCodec.write(out.u8(PLACE_SHARD), c.placement());
            case Command.ReplaceServer c -> out.u8(REPLACE_SERVER).text(c.address());
            case Command.RaiseLevel _ -> out.u8(RAISE_LEVEL);
            case Command.ChangeNodes c ->
                out.u8(CHANGE_NODES).optional(c.joins(), Node::write).i64(c.leaves());
            case Command.Refuse c -> out.u8(REFUSE).text(c.error());
            case Command.CompleteNodeChange c ->
                out.u8(COMPLETE_NODE_CHANGE).i64(c.version()).list(c.voters(), WireWriter::i64);
            case Command.UpdateNode c -> Node.write(out.u8(UPDATE_NODE), c.node());
            case Command.RecoverNodes c -> out.u8(RECOVER_NODES).list(c.nodes(), WireWriter::i64);
            case Command.SetUser c ->
                out.u8(SET_USER)
                        .text(c.name())
                        .optional(c.expected(), WireWriter::text)
                        .text(c.line());
            case Command.ChangeSettings c -> RecordCodec.write(out.u8(CHANGE_SETTINGS), c.values());
            case Command.EditSettings c ->
                out.u8(EDIT_SETTINGS)
                        .i64(c.version())
                        .list(
                                c.edits(),
                                (o, edit) -> o.text(edit.name())
                                        .text(edit.value())
                                        .text(edit.source().format()));
            case Command.NoteBackup c -> out.u8(NOTE_BACKUP).i64(c.timeMs());
            case Command.RaiseCounters c ->
                out.u8(RAISE_COUNTERS)
                        .i64(c.token())
                        .i64(c.event())
                        .list(
                                c.epochs().entrySet(),
                                (o, service) -> o.text(service.getKey()).i32(service.getValue()));
            case Command.DescribeServer c ->
                RecordCodec.write(out.u8(DESCRIBE_SERVER).i64(c.server()), c.placement());
            case Command.ForceJoin c ->
                RecordCodec.writeGroups(out.u8(FORCE_JOIN), c.join().groups());
            case Command.ReplaceDead c ->
                out.u8(REPLACE_DEAD)
                        .i64(c.mapVersion())
                        .text(c.address())
                        .text(c.successor())
                        .text(c.reason());
            case Command.SetReplaceAfter c -> out.u8(SET_REPLACE_AFTER).i64(c.ms());
            case Command.SplitShard c -> out.u8(SPLIT_SHARD).i32(c.shard()).i32(c.firstSlot());
            case Command.MergeShard c -> out.u8(MERGE_SHARD).i32(c.shard()).i32(c.into());
            case Command.EndMigration c ->
                out.u8(END_MIGRATION).i64(c.id()).bool(c.isUnused()).list(c.bounds(), WireWriter::i32);
            case Command.CancelMigration c -> out.u8(CANCEL_MIGRATION).i32(c.shard());
            case Command.SetBalance c -> out.u8(SET_BALANCE).text(c.name()).text(c.value());
            case Command.UnpinShard c -> out.u8(UNPIN_SHARD).i32(c.shard());
            case Command.PlannedSplit c ->
                out.u8(PLANNED_SPLIT)
                        .i64(c.mapVersion())
                        .i32(c.shard())
                        .i32(c.firstSlot())
                        .text(c.reason());
            case Command.PlannedMove c ->
                out.u8(PLANNED_MOVE)
                        .i64(c.mapVersion())
                        .i32(c.shard())
                        .i32(c.gid())
                        .text(c.reason());
            case Command.DeleteUsers c -> out.u8(DELETE_USERS).list(c.names(), WireWriter::text);
        }
    }

    private static WireWriter fields(WireWriter begun, Command.JoinMember command) {
        return begun.i64(command.session()).i32(command.index()).bytes(command.address());
    }

    private static WireWriter fields(WireWriter begun, Command.JoinQueue command) {
        return command.role()
                .write(begun.i64(command.session()).i64(command.claim()))
                .bytes(command.label());
    }

    private static WireWriter fields(WireWriter begun, Command.SetSlot command) {
        return begun.text(command.service())
                .i32(command.index())
                .bytes(command.text())
                .optional(command.claim(), (o, claim) -> o.i64(claim.session()).i32(claim.epoch()))
                .optional(command.fence(), RecordCodec::write)
                .bool(command.force());
    }

    private static WireWriter fields(WireWriter begun, Command.BindServer command) {
        return begun.text(command.address()).i64(command.server()).u8(command.featureLevel());
    }
}
