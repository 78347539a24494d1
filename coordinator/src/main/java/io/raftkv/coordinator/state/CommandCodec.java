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
        command.dispatch(new Encoder(out));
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

    private record Encoder(WireWriter out) implements Command.Handler<WireWriter> {

        @Override
        public WireWriter openSession(Command.OpenSession command) {
            return out.u8(OPEN_SESSION).text(command.service()).i32(command.timeoutMs());
        }

        @Override
        public WireWriter startSession(Command.StartSession command) {
            Command.OpenSession open = command.open();
            return out.u8(START_SESSION)
                    .text(open.service())
                    .i32(open.timeoutMs())
                    .i64(command.firstId());
        }

        @Override
        public WireWriter closeSession(Command.CloseSession command) {
            return out.u8(CLOSE_SESSION).i64(command.session());
        }

        @Override
        public WireWriter expireSessions(Command.ExpireSessions command) {
            return out.u8(EXPIRE_SESSIONS).list(command.sessions(), WireWriter::i64);
        }

        @Override
        public WireWriter joinMember(Command.JoinMember command) {
            return fields(out.u8(JOIN_MEMBER), command);
        }

        @Override
        public WireWriter joinWithData(Command.JoinWithData command) {
            return fields(out.u8(JOIN_WITH_DATA), command.join()).bytes(command.data());
        }

        @Override
        public WireWriter elect(Command.Elect command) {
            return out.u8(ELECT).i64(command.session()).i32(command.epoch());
        }

        @Override
        public WireWriter setSlot(Command.SetSlot command) {
            return fields(out.u8(SET_SLOT), command);
        }

        @Override
        public WireWriter setSlotInSession(Command.SetSlotInSession command) {
            return fields(out.u8(SET_SLOT_IN_SESSION).i64(command.session()), command.write());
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
                    .optional(command.claim(), (o, claim) -> o.i64(claim.session())
                            .i32(claim.epoch()))
                    .optional(command.fence(), RecordCodec::write)
                    .bool(command.force());
        }

        @Override
        public WireWriter changeSlot(Command.ChangeSlot command) {
            return out.u8(CHANGE_SLOT)
                    .text(command.service())
                    .i32(command.index())
                    .optional(command.text(), WireWriter::bytes)
                    .i64(command.version())
                    .i64(command.owner())
                    .i64(command.token())
                    .bool(command.force());
        }

        @Override
        public WireWriter leaveMember(Command.LeaveMember command) {
            return out.u8(LEAVE_MEMBER).i64(command.session());
        }

        @Override
        public WireWriter joinQueue(Command.JoinQueue command) {
            return fields(out.u8(JOIN_QUEUE), command);
        }

        @Override
        public WireWriter shareLock(Command.ShareLock command) {
            return fields(out.u8(SHARE_LOCK), command.join()).i32(command.limit());
        }

        @Override
        public WireWriter beginPeriod(Command.BeginPeriod command) {
            return out.u8(BEGIN_PERIOD)
                    .text(command.service())
                    .text(command.name())
                    .i64(command.lengthMs())
                    .bool(command.isAligned());
        }

        @Override
        public WireWriter tryLock(Command.TryLock command) {
            return fields(out.u8(TRY_LOCK), command.claim().join())
                    .i32(command.claim().limit());
        }

        @Override
        public WireWriter takePeriod(Command.TakePeriod command) {
            return out.u8(TAKE_PERIOD)
                    .text(command.service())
                    .text(command.name())
                    .i64(command.lengthMs())
                    .bool(command.isAligned())
                    .u8(command.rule().ordinal())
                    .i64(command.token());
        }

        @Override
        public WireWriter endPeriod(Command.EndPeriod command) {
            return out.u8(END_PERIOD)
                    .text(command.service())
                    .text(command.name())
                    .i64(command.beginMs())
                    .i64(command.token())
                    .bool(command.isDone());
        }

        @Override
        public WireWriter leaveQueue(Command.LeaveQueue command) {
            return out.u8(LEAVE_QUEUE).i64(command.session()).i64(command.claim());
        }

        @Override
        public WireWriter removeService(Command.RemoveService command) {
            return out.u8(REMOVE_SERVICE).text(command.service());
        }

        @Override
        public WireWriter joinGroups(Command.JoinGroups command) {
            return RecordCodec.writeGroups(out.u8(JOIN_GROUPS), command.groups());
        }

        @Override
        public WireWriter leaveGroups(Command.LeaveGroups command) {
            return out.u8(LEAVE_GROUPS).list(command.gids(), WireWriter::i32);
        }

        @Override
        public WireWriter moveShard(Command.MoveShard command) {
            return out.u8(MOVE_SHARD).i32(command.shard()).i32(command.gid());
        }

        @Override
        public WireWriter bindServer(Command.BindServer command) {
            return fields(out.u8(BIND_SERVER), command);
        }

        @Override
        public WireWriter bindNode(Command.BindNode command) {
            return fields(out.u8(BIND_NODE), command.bind());
        }

        private static WireWriter fields(WireWriter begun, Command.BindServer command) {
            return begun.text(command.address()).i64(command.server()).u8(command.featureLevel());
        }

        @Override
        public WireWriter setNodeGoal(Command.SetNodeGoal command) {
            return out.u8(SET_NODE_GOAL)
                    .text(command.address())
                    .u8(command.goal().ordinal());
        }

        @Override
        public WireWriter placeNodes(Command.PlaceNodes command) {
            return out.u8(PLACE_NODES)
                    .i64(command.mapVersion())
                    .i32(command.gid())
                    .list(command.addresses(), WireWriter::text)
                    .text(command.action())
                    .text(command.reason());
        }

        @Override
        public WireWriter activate(Command.Activate command) {
            return out.u8(ACTIVATE).i32(command.shard());
        }

        @Override
        public WireWriter placeShard(Command.PlaceShard command) {
            WireWriter begun = out.u8(PLACE_SHARD);
            RecordCodec.write(begun, command.placement());
            return begun;
        }

        @Override
        public WireWriter replaceServer(Command.ReplaceServer command) {
            return out.u8(REPLACE_SERVER).text(command.address());
        }

        @Override
        public WireWriter raiseLevel(Command.RaiseLevel command) {
            return out.u8(RAISE_LEVEL);
        }

        @Override
        public WireWriter changeNodes(Command.ChangeNodes command) {
            return out.u8(CHANGE_NODES).optional(command.joins(), Node::write).i64(command.leaves());
        }

        @Override
        public WireWriter refuse(Command.Refuse command) {
            return out.u8(REFUSE).text(command.error());
        }

        @Override
        public WireWriter completeNodeChange(Command.CompleteNodeChange command) {
            return out.u8(COMPLETE_NODE_CHANGE).i64(command.version()).list(command.voters(), WireWriter::i64);
        }

        @Override
        public WireWriter updateNode(Command.UpdateNode command) {
            Node.write(out.u8(UPDATE_NODE), command.node());
            return out;
        }

        @Override
        public WireWriter recoverNodes(Command.RecoverNodes command) {
            return out.u8(RECOVER_NODES).list(command.nodes(), WireWriter::i64);
        }

        @Override
        public WireWriter setUser(Command.SetUser command) {
            return out.u8(SET_USER)
                    .text(command.name())
                    .optional(command.expected(), WireWriter::text)
                    .text(command.line());
        }

        @Override
        public WireWriter changeSettings(Command.ChangeSettings command) {
            return RecordCodec.write(out.u8(CHANGE_SETTINGS), command.values());
        }

        @Override
        public WireWriter editSettings(Command.EditSettings command) {
            return out.u8(EDIT_SETTINGS).i64(command.version()).list(command.edits(), (o, edit) -> o.text(edit.name())
                    .text(edit.value())
                    .text(edit.source().format()));
        }

        @Override
        public WireWriter noteBackup(Command.NoteBackup command) {
            return out.u8(NOTE_BACKUP).i64(command.timeMs());
        }

        @Override
        public WireWriter raiseCounters(Command.RaiseCounters command) {
            return out.u8(RAISE_COUNTERS)
                    .i64(command.token())
                    .i64(command.event())
                    .list(command.epochs().entrySet(), (o, service) -> o.text(service.getKey())
                            .i32(service.getValue()));
        }

        @Override
        public WireWriter describeServer(Command.DescribeServer command) {
            return RecordCodec.write(out.u8(DESCRIBE_SERVER).i64(command.server()), command.placement());
        }

        @Override
        public WireWriter forceJoin(Command.ForceJoin command) {
            return RecordCodec.writeGroups(out.u8(FORCE_JOIN), command.join().groups());
        }

        @Override
        public WireWriter replaceDead(Command.ReplaceDead command) {
            return out.u8(REPLACE_DEAD)
                    .i64(command.mapVersion())
                    .text(command.address())
                    .text(command.successor())
                    .text(command.reason());
        }

        @Override
        public WireWriter setReplaceAfter(Command.SetReplaceAfter command) {
            return out.u8(SET_REPLACE_AFTER).i64(command.ms());
        }

        @Override
        public WireWriter changeLayout(Command.LayoutChange command) {
            if (command instanceof Command.SplitShard split) {
                return out.u8(SPLIT_SHARD).i32(split.shard()).i32(split.firstSlot());
            } else if (command instanceof Command.MergeShard merge) {
                return out.u8(MERGE_SHARD).i32(merge.shard()).i32(merge.into());
            } else if (command instanceof Command.EndMigration end) {
                return out.u8(END_MIGRATION).i64(end.id()).bool(end.isUnused()).list(end.bounds(), WireWriter::i32);
            }
            return out.u8(CANCEL_MIGRATION).i32(((Command.CancelMigration) command).shard());
        }

        @Override
        public WireWriter setBalance(Command.SetBalance command) {
            return out.u8(SET_BALANCE).text(command.name()).text(command.value());
        }

        @Override
        public WireWriter unpinShard(Command.UnpinShard command) {
            return out.u8(UNPIN_SHARD).i32(command.shard());
        }

        @Override
        public WireWriter plannedSplit(Command.PlannedSplit command) {
            return out.u8(PLANNED_SPLIT)
                    .i64(command.mapVersion())
                    .i32(command.shard())
                    .i32(command.firstSlot())
                    .text(command.reason());
        }

        @Override
        public WireWriter plannedMove(Command.PlannedMove command) {
            return out.u8(PLANNED_MOVE)
                    .i64(command.mapVersion())
                    .i32(command.shard())
                    .i32(command.gid())
                    .text(command.reason());
        }

        @Override
        public WireWriter deleteUsers(Command.DeleteUsers command) {
            return out.u8(DELETE_USERS).list(command.names(), WireWriter::text);
        }
    }
}
