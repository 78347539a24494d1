package io.raftkv.kvserver.command.geo;

import java.util.ArrayList;
import java.util.List;

/**
 * A circle or a box around a position.
 *
 * @param isBox false for a circle, whose width and height are twice the radius
 * @param widthM in metres from west to east
 * @param heightM in metres from south to north
 * @param centerCosine see {@link GeoPoint#cosine}
 */
record GeoArea(GeoPoint center, boolean isBox, double widthM, double heightM, double centerCosine) {
    /** Half of the earth's circumference, and the widest cell. */
    private static final double MAX_M = 20037726.37;

    /** East and north of the cells around the center, in the order in which Redis returns their members. */
    private static final int[][] CELLS = {{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};

    GeoArea(GeoPoint center, boolean isBox, double widthM, double heightM) {
        this(center, isBox, widthM, heightM, center.cosine());
    }

    /** Returns the distance of a position from the center in metres, or -1 if the position is outside. */
    double distance(GeoPoint point) {
        if (isBox && center.distanceInLatitude(point) > heightM / 2) {
            return -1;
        }
        double cosine = point.cosine();
        double sine = center.sineEast(point);
        if (isBox
                && point.distance(new GeoPoint(center.longitude(), point.latitude()), cosine, cosine, sine)
                        > widthM / 2) {
            return -1;
        }
        double distance = center.distance(point, centerCosine, cosine, sine);
        return !isBox && distance > widthM / 2 ? -1 : distance;
    }

    /** Returns up to 9 cells that contain all members in the area. */
    List<GeoCell> cells() {
        double north = GeoPoint.degrees(heightM / 2 / GeoPoint.EARTH_RADIUS_M);
        double widest = center.latitude() < 0 ? center.latitude() - north : center.latitude() + north;
        double east = GeoPoint.degrees(widthM / 2 / GeoPoint.EARTH_RADIUS_M / StrictMath.cos(GeoPoint.radians(widest)));
        double minLongitude = center.longitude() - east;
        double maxLongitude = center.longitude() + east;
        double minLatitude = center.latitude() - north;
        double maxLatitude = center.latitude() + north;

        GeoCell middle = GeoCell.of(center, steps());
        boolean isTooSmall = middle.neighbour(0, 1).north() < maxLatitude
                || middle.neighbour(0, -1).south() > minLatitude
                || middle.neighbour(1, 0).east() < maxLongitude
                || middle.neighbour(-1, 0).west() > minLongitude;
        if (isTooSmall && middle.steps() > 1) {
            middle = GeoCell.of(center, middle.steps() - 1);
        }
        List<GeoCell> cells = new ArrayList<>();
        for (int[] place : CELLS) {
            boolean isNeeded = middle.steps() < 2
                    || !(place[1] < 0 && middle.south() < minLatitude
                            || place[1] > 0 && middle.north() > maxLatitude
                            || place[0] < 0 && middle.west() < minLongitude
                            || place[0] > 0 && middle.east() > maxLongitude);
            GeoCell cell = middle.neighbour(place[0], place[1]);
            if (isNeeded && !cells.contains(cell)) { // A grid of 2 x 2 cells has fewer than 9.
                cells.add(cell);
            }
        }
        return cells;
    }

    /** Returns the steps that make cells large enough for nine of them to cover the area, in most places. */
    private int steps() {
        double radius = isBox ? Math.sqrt(widthM / 2 * (widthM / 2) + heightM / 2 * (heightM / 2)) : widthM / 2;
        if (radius == 0) {
            return GeoCell.MAX_STEPS;
        }
        int steps = -1;
        for (double size = radius; size < MAX_M; size *= 2) {
            steps++;
        }
        double latitude = Math.abs(center.latitude());
        steps -= latitude > 80 ? 2 : latitude > 66 ? 1 : 0; // Cells are narrow near the poles.
        return Math.max(1, Math.min(steps, GeoCell.MAX_STEPS));
    }
}
