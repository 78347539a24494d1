package io.raftkv.cli.combined;

import io.raftkv.cli.console.Console;
import io.raftkv.config.Secret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds two mistakes in the service of a container: the volume of the image's other tag, and a port that no other container can use.
 *
 * <p>Threads: any; no state.
 */
final class ImageWarnings {
    /** Only the image sets this variable. */
    private static final String OTHER_VOLUME = "raftkv_other_volume";

    private static final Path MOUNTS = Path.of("/proc/self/mounts");

    private ImageWarnings() {}

    static List<String> of(NodeSettings settings, Console console) throws IOException {
        String volume = console.environment().apply(OTHER_VOLUME);
        List<String> warnings = new ArrayList<>();
        if (volume == null) {
            return warnings;
        }
        if (!settings.data().startsWith(volume) && !settings.dir().startsWith(volume) && isMounted(volume)) {
            warnings.add("the volume at " + volume
                    + " is not used: this node neither reads nor writes it, and keeps its data in " + settings.data()
                    + ". To use the volume, add: --dir " + volume);
        }
        Secret password = settings.password(console);
        if (password.isEmpty()
                && settings.users().isEmpty()
                && settings.path(NodeOption.ACLFILE) == null
                && !settings.isYes("insecure")
                && PlainPorts.isProtected(settings, console)) {
            warnings.add(
                    "other containers are refused while the default user has no password. Set requirepass, or in a trusted network: "
                            + PlainPorts.PROTECTED_VARIABLE + "=no");
        }
        return warnings;
    }

    private static boolean isMounted(String folder) throws IOException {
        return Files.exists(MOUNTS)
                && Files.readAllLines(MOUNTS, StandardCharsets.ISO_8859_1).stream()
                        .anyMatch(line -> line.split(" ")[1].equals(folder));
    }
}
