package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TreeReaderTest {
    /** Long keys give inner pages few children, so that a small tree has many levels. */
    private static final int KEY_BYTES = 1_000;

    private static final int NUMBERS = 3_000;

    private final Pages pages = new HeapPages(HeapRoom.UNLIMITED);
    private final TreeReader reader = new TreeReader(pages);

    /** The numbers of the rows, by rank. */
    private final List<Integer> rows = new ArrayList<>();

    private long root = Pages.NONE;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(KEY_BYTES)
                .putInt(KEY_BYTES - Integer.BYTES, number)
                .array();
    }

    /** Random insertions and removals leave pages of all sizes, and gaps between the keys. */
    @BeforeEach
    void growTree() {
        Random random = new Random(1);
        TreeEditor editor = new TreeEditor(pages);
        for (int i = 0; i < NUMBERS; i++) {
            int number = 1 + random.nextInt(NUMBERS - 1);
            int rank = Collections.binarySearch(rows, number);
            if (editor.find(root, key(number), KEY_BYTES)) {
                editor.remove();
                rows.remove(rank);
            } else {
                editor.insert(key(number), KEY_BYTES, 0);
                rows.add(-1 - rank, number);
            }
            root = editor.root();
        }
        assertThat(Page.level(pages.array(root), Pages.offset(root))).isGreaterThanOrEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1})
    void movesToTheNextLeafAndStaysAtTheEndOfAnInnerPage(int by) {
        int first = by > 0 ? 0 : rows.size() - 1;
        int last = rows.size() - 1 - first;
        int stops = 0;
        reader.at(root, first);
        for (int rank = first; rank != last; rank += by) {
            if (reader.move(by)) {
                assertThat(reader.move(-by)).isTrue();
                assertAt(rank);
                assertThat(reader.move(by)).isTrue();
            } else {
                assertAt(rank);
                reader.at(root, rank + by);
                stops++;
            }
            assertAt(rank + by);
        }

        assertThat(reader.move(by)).isFalse();
        assertAt(last);
        assertThat(stops).isEqualTo(parentsOfLeaves(root) - 1);
    }

    /** The page above an earlier leaf must not lead a move astray. */
    @Test
    void movesFromARowThatWasFoundByItsKey() {
        Random random = new Random(2);
        for (int rank = 0; rank < rows.size(); rank++) {
            for (int by : new int[] {-2, -1, 0, 1, 2}) {
                reader.at(root, random.nextInt(rows.size()));
                assertThat(reader.find(root, key(rows.get(rank)), KEY_BYTES)).isTrue();

                assertAt(reader.move(by) ? rank + by : rank);
            }
        }
    }

    @Test
    void seeksTheFirstRowThatIsNotBelowAKey() {
        for (int number = 0; number <= NUMBERS; number++) {
            int found = Collections.binarySearch(rows, number);
            int rank = found >= 0 ? found : -1 - found;

            assertThat(reader.seek(root, key(number))).isEqualTo(rank < rows.size());
            if (rank < rows.size()) {
                assertAt(rank);
            }
        }
    }

    private void assertAt(int rank) {
        assertThat(reader.key()).isEqualTo(key(rows.get(rank)));
    }

    private int parentsOfLeaves(long place) {
        byte[] array = pages.array(place);
        int page = Pages.offset(place);
        if (Page.level(array, page) == 1) {
            return 1;
        }
        int parents = 0;
        for (int child = 0; child < Page.count(array, page); child++) {
            parents += parentsOfLeaves(Page.child(array, page, child));
        }
        return parents;
    }
}
