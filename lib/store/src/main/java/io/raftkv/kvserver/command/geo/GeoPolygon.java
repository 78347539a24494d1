package io.raftkv.kvserver.command.geo;

import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.stream.Stream;

/** An area with straight edges on a map of longitudes and latitudes, for the option {@code BYPOLYGON} of Valkey. */
record GeoPolygon(List<GeoPoint> corners) {

    /** Returns whether a line from the point to the east crosses an odd number of edges. */
    boolean contains(GeoPoint point) {
        boolean isInside = false;
        GeoPoint to = corners.get(corners.size() - 1);
        for (GeoPoint from : corners) {
            if (from.latitude() > point.latitude() != to.latitude() > point.latitude()) {
                double crossing = from.longitude()
                        + (to.longitude() - from.longitude())
                                * (point.latitude() - from.latitude())
                                / (to.latitude() - from.latitude());
                isInside ^= point.longitude() < crossing;
            }
            to = from;
        }
        return isInside;
    }

    /** Returns the point from which distances count: the direction of the sum of the corners, seen from the center of the earth. */
    GeoPoint center() {
        double x = 0;
        double y = 0;
        double z = 0;
        for (GeoPoint corner : corners) {
            double longitude = GeoPoint.radians(corner.longitude());
            double latitude = GeoPoint.radians(corner.latitude());
            x += StrictMath.cos(latitude) * StrictMath.cos(longitude);
            y += StrictMath.cos(latitude) * StrictMath.sin(longitude);
            z += StrictMath.sin(latitude);
        }
        return new GeoPoint(
                GeoPoint.degrees(StrictMath.atan2(y, x)),
                GeoPoint.degrees(StrictMath.atan2(z, Math.sqrt(x * x + y * y))));
    }

    /** Returns up to 4 cells that contain all members in the area. */
    List<GeoCell> cells() {
        DoubleSummaryStatistics longitudes =
                corners.stream().mapToDouble(GeoPoint::longitude).summaryStatistics();
        DoubleSummaryStatistics latitudes =
                corners.stream().mapToDouble(GeoPoint::latitude).summaryStatistics();
        for (int steps = GeoCell.MAX_STEPS; ; steps--) {
            GeoCell low = GeoCell.of(new GeoPoint(longitudes.getMin(), latitudes.getMin()), steps);
            GeoCell high = GeoCell.of(new GeoPoint(longitudes.getMax(), latitudes.getMax()), steps);
            if (steps == 1 || high.column() - low.column() <= 1 && high.row() - low.row() <= 1) {
                return Stream.of(low, low.neighbour(0, 1), low.neighbour(1, 0), low.neighbour(1, 1))
                        .distinct()
                        .toList();
            }
        }
    }
}
