package io.raftkv.kvserver.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OpenPublicationsTest {
    private final OpenPublications publications = new OpenPublications();
    private final List<Integer> done = new ArrayList<>();

    @Test
    void aTaskWaitsOnlyForEarlierPublications() {
        publications.afterAll(() -> done.add(1));
        OpenPublications.Epoch earlier = publications.begin();
        publications.afterAll(() -> done.add(2));
        OpenPublications.Epoch later = publications.begin();
        publications.afterAll(() -> done.add(3));
        assertThat(done).containsExactly(1);

        earlier.close();
        assertThat(done).containsExactly(1, 2);

        later.close();
        assertThat(done).containsExactly(1, 2, 3);
    }

    @Test
    void manyTasksBehindOnePublicationKeepTheirOrder() {
        List<Integer> numbers = IntStream.range(0, 100_000).boxed().toList();
        OpenPublications.Epoch slow = publications.begin();
        for (int number : numbers) {
            publications.afterAll(() -> done.add(number));
            publications.begin().close();
        }
        assertThat(done).isEmpty();

        slow.close();

        assertThat(done).isEqualTo(numbers);
    }
}
