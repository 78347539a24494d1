package io.raftkv.kvserver.command.geo;

/**
 * A position on the earth, in degrees.
 *
 * <p>{@link StrictMath} makes distances equal on all replicas.
 */
record GeoPoint(double longitude, double latitude) {
    static final double EARTH_RADIUS_M = 6372797.560856;

    private static final double RADIANS = Math.PI / 180;

    private static final String HASH_CHARACTERS = "0123456789bcdefghjkmnpqrstuvwxyz";
    private static final int BITS_PER_CHARACTER = 5;
    private static final int HASH_LENGTH = 11;

    /** Returns the position that a score stands for, in the middle of the smallest cell. */
    static GeoPoint ofScore(double score) {
        GeoCell cell = GeoCell.ofScore(score);
        return new GeoPoint(
                limit((cell.west() + cell.east()) / 2, GeoCell.MAX_LONGITUDE),
                limit((cell.south() + cell.north()) / 2, GeoCell.MAX_LATITUDE));
    }

    private static double limit(double value, double most) {
        return value > most ? most : value < -most ? -most : value;
    }

    /** Returns the position in the standard form of a geohash. Its grid reaches the poles, unlike that of the scores. */
    String hash() {
        long bits = GeoCell.of(this, GeoCell.MAX_STEPS, 90).bits();
        StringBuilder hash = new StringBuilder(HASH_LENGTH);
        for (int shift = 2 * GeoCell.MAX_STEPS - BITS_PER_CHARACTER; shift > 0; shift -= BITS_PER_CHARACTER) {
            hash.append(HASH_CHARACTERS.charAt((int) (bits >>> shift) & 31));
        }
        return hash.append('0').toString(); // 52 bits are not enough for the last character.
    }

    static double radians(double degrees) {
        return degrees * RADIANS;
    }

    static double degrees(double radians) {
        return radians / RADIANS;
    }

    /** Returns the distance in metres from north to south. */
    double distanceInLatitude(GeoPoint other) {
        return EARTH_RADIUS_M * Math.abs(radians(other.latitude) - radians(latitude));
    }

    /** Returns the distance in metres on the surface, by the haversine formula. */
    double distance(GeoPoint other) {
        return distance(other, cosine(), other.cosine(), sineEast(other));
    }

    /** Like {@link #distance(GeoPoint)}, with the {@link #cosine} of both positions and their {@link #sineEast}. */
    double distance(GeoPoint other, double ownCosine, double otherCosine, double v) {
        if (v == 0) {
            return distanceInLatitude(other);
        }
        double u = StrictMath.sin((radians(other.latitude) - radians(latitude)) / 2);
        double a = u * u + ownCosine * otherCosine * v * v;
        return 2 * EARTH_RADIUS_M * StrictMath.asin(StrictMath.sqrt(a));
    }

    /** Returns the cosine of the latitude. */
    double cosine() {
        return StrictMath.cos(radians(latitude));
    }

    /** Returns the sine of half the difference of the longitudes. Its sign has no effect on a distance. */
    double sineEast(GeoPoint other) {
        return StrictMath.sin((radians(other.longitude) - radians(longitude)) / 2);
    }
}
