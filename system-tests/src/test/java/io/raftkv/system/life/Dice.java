package io.raftkv.system.life;

import java.util.List;
import java.util.SplittableRandom;

/** The choices of one seed. */
record Dice(SplittableRandom random) {
    int below(int bound) {
        return random.nextInt(bound);
    }

    boolean oneIn(int cases) {
        return below(cases) == 0;
    }

    <T> T pick(List<T> choices) {
        return choices.get(below(choices.size()));
    }
}
