package io.raftkv.config;

/**
 * Where a KV server stands, and whether it may take the place of another one.
 *
 * <p>Threads: immutable.
 */
public record PlacementSettings(
        @Setting(
                text =
                        "The failure domain of this server, such as a rack or an availability zone. A group must keep its majority"
                                + " when it loses any one zone.",
                optional = true)
        String zone,

        @Setting(
                text =
                        "Whether this server takes the place of a dead server while it belongs to no group. With an empty data"
                                + " folder at the address of a dead server, it waits for that place instead of stopping.",
                defaultValue = "false")
        boolean spare) {

    /** No zone, and no spare server. */
    public static final PlacementSettings NONE = new PlacementSettings("", false);

    /** Returns whether a server can have this zone. The empty text stands for none. */
    public static boolean isZone(String text) {
        return text.isEmpty() || SettingType.isName(text);
    }
}
