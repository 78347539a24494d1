package io.raftkv.system.pressure;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Seeds that run on one cluster, one after the other. */
record Series(Setup setup, List<Integer> seeds) {
    /** The default seeds. {@link SeriesTest} states what they must reach. */
    static final String SEEDS = "66546,187,11904,11927";

    static final String NODE_SEEDS = "58616,26255";

    /** Reads seeds such as {@code 7,20..39}, or none from an empty text. Neighbours with equal setups form a series. */
    static List<Series> parse(String seeds, boolean areNodes) {
        List<Series> all = new ArrayList<>();
        Stream.of(seeds.split(","))
                .filter(part -> !part.isEmpty())
                .flatMapToInt(Series::range)
                .forEachOrdered(seed -> {
                    Setup setup = areNodes ? Setup.of(seed).withNodes() : Setup.of(seed);
                    if (all.isEmpty() || !all.get(all.size() - 1).setup.equals(setup)) {
                        all.add(new Series(setup, new ArrayList<>()));
                    }
                    all.get(all.size() - 1).seeds.add(seed);
                });
        return all;
    }

    private static IntStream range(String text) {
        String[] bounds = text.split("\\.\\.", 2);
        return IntStream.rangeClosed(Integer.parseInt(bounds[0]), Integer.parseInt(bounds[bounds.length - 1]));
    }
}
