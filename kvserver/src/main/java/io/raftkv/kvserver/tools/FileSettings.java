package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.route.BackgroundSave;
import io.raftkv.kvserver.save.FileSaves;
import io.raftkv.node.SavePoints;
import java.util.function.Function;

/**
 * Connects CONFIG with the RDB file of a node. Clients cannot move the file, because that would let them write anywhere. On a server without a
 * file, all values are empty.
 *
 * <p>Threads: any.
 */
record FileSettings(BackgroundSave save) {
    void addTo(Settings settings) {
        settings.show("dir", () -> read(file -> String.valueOf(file.file().getParent())));
        settings.show(
                "dbfilename", () -> read(file -> String.valueOf(file.file().getFileName())));
        settings.showAndSet("save", () -> read(file -> file.points().toString()), this::check);
    }

    private String read(Function<FileSaves, String> value) {
        FileSaves file = save.file();
        return file == null ? "" : value.apply(file);
    }

    private Runnable check(String text) {
        FileSaves file = save.file();
        if (file == null && !text.isEmpty()) {
            throw new IllegalArgumentException("RaftKV supports only ''");
        }
        SavePoints points = SavePoints.parse(text);
        return file == null ? () -> {} : () -> file.setPoints(points);
    }
}
