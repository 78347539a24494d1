package io.raftkv.kvserver.command.geo;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.command.zset.SortedSetCommands;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleFunction;

/** The commands on positions on the earth. A position is the score of a member in a sorted set, see {@link GeoCell}. */
public final class GeoCommands {
    private GeoCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.write(200, "geoadd", GeoCommands::geoadd).since(Feature.REDIS_7),
                Command.read(201, "geodist", GeoCommands::geodist).since(Feature.REDIS_7),
                Command.read(202, "geohash", GeoCommands::geohash).since(Feature.REDIS_7),
                Command.read(203, "geopos", GeoCommands::geopos)
                        .replyBytes((view, args) -> args.itemBytes(3L * args.count()))
                        .since(Feature.REDIS_7),
                GeoSearch.write(204, "georadius", GeoSearch.Form.POSITION),
                GeoSearch.write(205, "georadiusbymember", GeoSearch.Form.MEMBER),
                GeoSearch.read(206, "georadius_ro", GeoSearch.Form.POSITION),
                GeoSearch.read(207, "georadiusbymember_ro", GeoSearch.Form.MEMBER),
                GeoSearch.read(208, "geosearch", GeoSearch.Form.OPTIONS),
                GeoSearch.write(209, "geosearchstore", GeoSearch.Form.OPTIONS));
    }

    /** Replaces each position by a score, and executes ZADD with the result. */
    private static RespValue geoadd(Tx tx, Args args) throws CommandException {
        int first = 2;
        boolean onlyNew = false;
        boolean onlyPresent = false;
        while (first < args.count() && (args.is(first, "NX") || args.is(first, "XX") || args.is(first, "CH"))) {
            onlyNew |= args.is(first, "NX");
            onlyPresent |= args.is(first, "XX");
            first++;
        }
        if ((args.count() - first) % 3 != 0 || onlyNew && onlyPresent) {
            throw new CommandException(Errors.SYNTAX);
        }
        List<byte[]> zadd = new ArrayList<>(List.of(args.all()).subList(0, first));
        for (int i = first; i < args.count(); i += 3) {
            GeoPoint point = GeoSearch.position(args, i);
            zadd.add(Decimal.bytesOf(GeoCell.of(point, GeoCell.MAX_STEPS).bits()));
            zadd.add(args.get(i + 2));
        }
        return SortedSetCommands.zadd(tx, new Args(zadd.toArray(byte[][]::new), args.level(), 0));
    }

    private static RespValue geodist(View view, Args args) throws CommandException {
        if (args.count() > 5) {
            throw new CommandException(Errors.SYNTAX);
        }
        double unitM = args.count() == 5 ? GeoSearch.unit(args, 4) : 1;
        SortedSet set = SortedSet.of(view, args.key(1));
        double from = set.score(args.get(2));
        double to = set.score(args.get(3));
        if (Double.isNaN(from) || Double.isNaN(to)) {
            return RespValue.nil();
        }
        return GeoSearch.distance(GeoPoint.ofScore(from).distance(GeoPoint.ofScore(to)), unitM);
    }

    private static RespValue geohash(View view, Args args) {
        return forMembers(
                view,
                args,
                RespValue.nil(),
                score -> RespValue.bulk(GeoPoint.ofScore(score).hash()));
    }

    private static RespValue geopos(View view, Args args) {
        view.allocate((long) args.count() * GeoSearch.POSITION_BYTES);
        return forMembers(
                view, args, RespValue.nullArray(), score -> GeoSearch.position(GeoPoint.ofScore(score), args));
    }

    private static RespValue forMembers(View view, Args args, RespValue absent, DoubleFunction<RespValue> present) {
        SortedSet set = SortedSet.of(view, args.key(1));
        List<RespValue> reply = new ArrayList<>();
        for (int i = 2; i < args.count(); i++) {
            double score = set.score(args.get(i));
            reply.add(Double.isNaN(score) ? absent : present.apply(score));
        }
        return RespValue.array(reply);
    }
}
