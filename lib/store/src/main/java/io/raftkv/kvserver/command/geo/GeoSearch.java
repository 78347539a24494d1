package io.raftkv.kvserver.command.geo;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Doubles;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.FloatingNumber;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.NumberText;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One GEOSEARCH, or one of its relatives: reads the arguments, finds the members in an area, and returns or stores them.
 *
 * <p>Threads: one.
 */
final class GeoSearch {
    /** Where the area is among the arguments. */
    enum Form {
        /** Longitude, latitude and radius follow the key. */
        POSITION,
        /** Member and radius follow the key. */
        MEMBER,
        /** Options describe the area. */
        OPTIONS
    }

    /** The most bytes that the reply contains for a member besides its name. */
    private static final int OPTION_BYTES = 128;

    /** The memory of a {@link Found} besides its member. */
    private static final int FOUND_BYTES = 64;
    /** The memory of a position in a reply. */
    static final int POSITION_BYTES = 192;

    private static final int CORNERS_PER_STEP = 16;

    private static final Comparator<Found> BY_DISTANCE = Comparator.comparingDouble(Found::distanceM);

    @SuppressWarnings("ArrayRecordComponent") // Never compared by equals.
    private record Found(byte[] member, double score, GeoPoint point, double distanceM) {}

    private final View view;
    private final Args args;
    private final Form form;
    private final SortedSet set;
    private @Nullable Key destination;
    private boolean storesDistance;

    /** Null if the source is absent. */
    private @Nullable GeoPoint center;

    /** Null if the area is a circle or a box. */
    private @Nullable GeoPolygon polygon;

    private boolean isBox;
    private double widthM;
    private double heightM;
    /** Metres per unit of the distances in the reply. */
    private double unitM = 1;

    private boolean withDistance;
    private boolean withHash;
    private boolean withPosition;
    private @Nullable Comparator<Found> order;
    /** 0 for all members. */
    private long count;
    /** Whether the first members that are found are sufficient. Otherwise the closest ones are returned. */
    private boolean any;

    private GeoSearch(View view, Args args, Form form, SortedSet set) {
        this.view = view;
        this.args = args;
        this.form = form;
        this.set = set;
    }

    static Command read(int number, String name, Form form) {
        return Command.read(number, name, (view, args) -> parse(view, args, form, false)
                        .reply())
                .replyBytes((view, args) -> {
                    long members = SortedSet.of(view, args.key(1)).size();
                    long bytes = view.bytes(args.key(1)) + members * OPTION_BYTES;
                    return args.isSmallReply(bytes)
                            ? bytes
                            : parse(view, args, form, false).replyBytes();
                })
                .since(Feature.REDIS_7);
    }

    static Command write(int number, String name, Form form) {
        return Command.write(number, name, (tx, args) -> {
                    GeoSearch search = parse(tx, args, form, true);
                    return search.destination == null ? search.reply() : search.store(tx, search.destination);
                })
                .since(Feature.REDIS_7);
    }

    private static GeoSearch parse(View view, Args args, Form form, boolean canStore) throws CommandException {
        boolean isSearchStore = form == Form.OPTIONS && canStore;
        GeoSearch search = new GeoSearch(view, args, form, SortedSet.of(view, args.key(isSearchStore ? 2 : 1)));
        if (form == Form.POSITION) {
            search.center = position(args, 2);
            search.radius(4);
            search.options(6, canStore);
        } else if (form == Form.MEMBER) {
            if (!search.set.isEmpty()) {
                search.member(2);
                search.radius(3);
            }
            search.options(5, canStore);
        } else {
            search.destination = isSearchStore ? args.key(1) : null;
            search.options(isSearchStore ? 3 : 2, canStore);
        }
        return search;
    }

    /** Reads a longitude and a latitude. */
    static GeoPoint position(Args args, int index) throws CommandException {
        double longitude = Doubles.parse(args.get(index), FloatingNumber.NO_FLOAT);
        double latitude = Doubles.parse(args.get(index + 1), FloatingNumber.NO_FLOAT);
        if (Math.abs(longitude) > GeoCell.MAX_LONGITUDE || Math.abs(latitude) > GeoCell.MAX_LATITUDE) {
            throw new CommandException("ERR invalid longitude,latitude pair " + NumberText.fixed(longitude, 6) + ","
                    + NumberText.fixed(latitude, 6));
        }
        return new GeoPoint(longitude, latitude);
    }

    /** Returns the metres of a unit. */
    static double unit(Args args, int index) throws CommandException {
        return switch (args.option(index)) {
            case "M" -> 1;
            case "KM" -> 1_000;
            case "FT" -> 0.3048;
            case "MI" -> 1_609.34;
            default -> throw new CommandException("ERR unsupported unit provided. please use M, KM, FT, MI");
        };
    }

    private void member(int index) throws CommandException {
        double score = set.score(args.get(index));
        if (Double.isNaN(score)) {
            throw new CommandException("ERR could not decode requested zset member");
        }
        center = GeoPoint.ofScore(score);
    }

    private void radius(int index) throws CommandException {
        double radius = Doubles.parse(args.get(index), "ERR need numeric radius");
        if (radius < 0) {
            throw new CommandException("ERR radius cannot be negative");
        }
        unitM = unit(args, index + 1);
        isBox = false;
        widthM = 2 * radius * unitM;
        heightM = widthM;
    }

    private void box(int index) throws CommandException {
        double width = Doubles.parse(args.get(index), "ERR need numeric width");
        double height = Doubles.parse(args.get(index + 1), "ERR need numeric height");
        if (width < 0 || height < 0) {
            throw new CommandException("ERR height or width cannot be negative");
        }
        unitM = unit(args, index + 2);
        isBox = true;
        widthM = width * unitM;
        heightM = height * unitM;
    }

    /** Reads a number of corners and their positions. Returns the number of these arguments. */
    private int polygon(int index) throws CommandException {
        long corners = Decimal.parse(args.get(index), "ERR invalid number of vertices");
        if (corners < 3 || corners > (args.count() - index - 1) / 2) {
            throw new CommandException("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
        }
        List<GeoPoint> points = new ArrayList<>();
        for (int i = 0; i < corners; i++) {
            points.add(position(args, index + 1 + 2 * i));
        }
        polygon = new GeoPolygon(points);
        center = polygon.center();
        return 1 + 2 * points.size();
    }

    private void options(int first, boolean canStore) throws CommandException {
        String centerOption = "";
        String areaOption = "";
        for (int i = first; i < args.count(); i++) {
            String option = args.option(i);
            int more = args.count() - i - 1;
            if (option.equals("WITHDIST")) {
                withDistance = true;
            } else if (option.equals("WITHHASH")) {
                withHash = true;
            } else if (option.equals("WITHCOORD")) {
                withPosition = true;
            } else if (option.equals("ANY")) {
                any = true;
            } else if (option.equals("ASC")) {
                order = BY_DISTANCE;
            } else if (option.equals("DESC")) {
                order = BY_DISTANCE.reversed();
            } else if (option.equals("COUNT") && more >= 1) {
                count = args.integer(++i);
                if (count <= 0) {
                    throw new CommandException("ERR COUNT must be > 0");
                }
            } else if (form != Form.OPTIONS
                    && canStore
                    && more >= 1
                    && (option.equals("STORE") || option.equals("STOREDIST"))) {
                storesDistance = option.equals("STOREDIST");
                destination = args.key(++i);
            } else if (form == Form.OPTIONS && canStore && option.equals("STOREDIST")) {
                storesDistance = true;
            } else if (form != Form.OPTIONS || polygon != null) {
                throw new CommandException(Errors.SYNTAX);
            } else if (option.equals("BYPOLYGON")
                    && more >= 2
                    && (centerOption + areaOption).isEmpty()
                    && args.has(Feature.REDIS_8)) {
                centerOption = option;
                areaOption = option;
                i += polygon(i + 1);
            } else if (option.equals("FROMMEMBER") && more >= 1 && !centerOption.equals("FROMLONLAT")) {
                centerOption = option;
                i++;
                if (!set.isEmpty()) {
                    member(i);
                }
            } else if (option.equals("FROMLONLAT") && more >= 2 && !centerOption.equals("FROMMEMBER")) {
                centerOption = option;
                center = position(args, i + 1);
                i += 2;
            } else if (option.equals("BYRADIUS") && more >= 2 && !areaOption.equals("BYBOX")) {
                areaOption = option;
                radius(i + 1);
                i += 2;
            } else if (option.equals("BYBOX") && more >= 3 && !areaOption.equals("BYRADIUS")) {
                areaOption = option;
                box(i + 1);
                i += 3;
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        check(centerOption, areaOption);
    }

    private void check(String centerOption, String areaOption) throws CommandException {
        if (destination != null && (withDistance || withHash || withPosition)) {
            throw new CommandException("ERR " + (form == Form.OPTIONS ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS")
                    + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        } else if (form == Form.OPTIONS && centerOption.isEmpty()) {
            throw new CommandException("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + name());
        } else if (form == Form.OPTIONS && areaOption.isEmpty()) {
            throw new CommandException("ERR exactly one of BYRADIUS and BYBOX can be specified for " + name());
        } else if (any && count == 0) {
            throw new CommandException("ERR the ANY argument requires COUNT argument");
        }
        if (count > 0 && order == null && !any) {
            order = BY_DISTANCE;
        }
    }

    /** Returns the name of the command as the client has written it. The log does not contain the name. */
    private String name() {
        return destination == null ? new String(args.get(0), StandardCharsets.ISO_8859_1) : "GEOSEARCHSTORE";
    }

    private GeoArea area() {
        return new GeoArea(Objects.requireNonNull(center), isBox, widthM, heightM);
    }

    private List<GeoCell> cells() {
        return polygon == null ? area().cells() : polygon.cells();
    }

    /** See {@link GeoArea#distance}. */
    private double distance(GeoArea area, GeoPoint point) {
        if (polygon == null) {
            return area.distance(point);
        }
        view.step(polygon.corners().size() / CORNERS_PER_STEP);
        return polygon.contains(point) ? area.center().distance(point) : -1;
    }

    /** Returns an upper limit for the bytes of the reply. */
    private long replyBytes() {
        long bytes = 0;
        for (GeoCell cell : set.isEmpty() ? List.<GeoCell>of() : cells()) {
            Range ranks = cell.in(set);
            bytes += set.bytes(ranks) + ranks.length() * OPTION_BYTES;
        }
        return bytes;
    }

    private List<Found> run() {
        List<Found> found = new ArrayList<>();
        if (set.isEmpty()) {
            return found;
        }
        GeoArea area = area();
        view.keepNoRows();
        for (GeoCell cell : cells()) {
            for (SortedSet.Cursor at = set.members(cell.in(set), false); !isComplete(found) && at.next(); ) {
                GeoPoint point = GeoPoint.ofScore(at.score());
                double distance = distance(area, point);
                if (distance >= 0) {
                    byte[] member = at.member();
                    view.allocate(FOUND_BYTES + member.length);
                    found.add(new Found(member, at.score(), point, distance));
                }
            }
        }
        if (order != null) {
            found.sort(order);
        }
        return count == 0 || count >= found.size() ? found : found.subList(0, (int) count);
    }

    private boolean isComplete(List<Found> found) {
        return any && found.size() >= count;
    }

    private RespValue reply() {
        List<RespValue> reply = new ArrayList<>();
        for (Found found : run()) {
            List<RespValue> columns = new ArrayList<>();
            columns.add(RespValue.bulk(found.member));
            if (withDistance) {
                columns.add(distance(found.distanceM, unitM));
            }
            if (withHash) {
                columns.add(RespValue.integer((long) found.score));
            }
            if (withPosition) {
                view.allocate(POSITION_BYTES);
                columns.add(position(found.point, args));
            }
            reply.add(columns.size() == 1 ? columns.get(0) : RespValue.array(columns));
        }
        return RespValue.array(reply);
    }

    /** Returns a distance with four digits after the point. */
    static RespValue distance(double distanceM, double unitM) {
        double rounded = Math.rint(distanceM / unitM * 10_000) / 10_000;
        return RespValue.bulk(NumberText.fixed(rounded, 4));
    }

    /** Returns a longitude and a latitude. */
    static RespValue position(GeoPoint point, Args args) {
        return args.has(Feature.REDIS_8)
                ? RespValue.array(
                        new RespValue.DoubleValue(point.longitude()), new RespValue.DoubleValue(point.latitude()))
                : RespValue.array(earlyDegrees(point.longitude()), earlyDegrees(point.latitude()));
    }

    private static RespValue earlyDegrees(double degrees) {
        String text = NumberText.fixed(degrees, 17);
        int end = text.length();
        while (text.charAt(end - 1) == '0') {
            end--;
        }
        String shortest = text.substring(0, text.charAt(end - 1) == '.' ? end - 1 : end);
        return new RespValue.DecimalText(shortest.equals("-0") ? "0" : shortest);
    }

    private RespValue store(Tx tx, Key key) {
        List<SortedSet.Item> items = new ArrayList<>();
        for (Found found : run()) {
            items.add(new SortedSet.Item(found.member, storesDistance ? found.distanceM / unitM : found.score));
        }
        SortedSet.store(tx, args, key, items);
        return RespValue.integer(items.size());
    }
}
