package io.raftkv.resp;

import static io.raftkv.resp.TestBytes.buffer;
import static io.raftkv.resp.TestBytes.bytes;
import static io.raftkv.resp.TestBytes.cuts;
import static io.raftkv.resp.TestBytes.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.raftkv.ledger.Claim;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RequestDecoderTest {
    private static final RespLimits SMALL = new RespLimits(100, 10, 40);

    private static List<List<String>> decode(List<byte[]> pieces, RespLimits limits) {
        UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
        RequestDecoder decoder = new RequestDecoder(limits, bytes -> true);
        InputAccumulator input = new InputAccumulator();
        List<List<String>> requests = new ArrayList<>();
        try {
            for (byte[] piece : pieces) {
                var in = input.add(allocator.buffer(piece.length).writeBytes(piece), allocator);
                for (byte[][] args; (args = decoder.next(in)) != null; ) {
                    requests.add(words(args));
                }
                input.trim(allocator);
            }
        } finally {
            input.release();
        }
        assertThat(allocator.metric().usedHeapMemory()).isZero();
        return requests;
    }

    private static List<List<String>> decode(String wire) {
        return decode(List.of(bytes(wire)), SMALL);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 60, 1_000})
    void takesHeapInStepsOnlyWithAShareOfTheBudget(int argumentBytes) {
        StringBuilder asked = new StringBuilder();
        RequestDecoder decoder = new RequestDecoder(
                RespLimits.DEFAULT,
                bytes -> {
                    asked.append("share ");
                    return true;
                },
                bytes -> {
                    asked.append("heap ");
                    return Claim.Outcome.GRANTED;
                },
                () -> false);
        String argument = "$" + argumentBytes + "\r\n" + "x".repeat(argumentBytes) + "\r\n";
        assertThat(decoder.next(Unpooled.wrappedBuffer(bytes("*8000\r\n" + argument.repeat(8_000)))))
                .hasNumberOfRows(8_000);
        assertThat(asked).matches("heap share (heap )+");
    }

    @Test
    void aLargeRequestCanBeSkippedAtAnyByteOfItsRest() {
        String head = "*4\r\n$3\r\nset\r\n$300000\r\n" + "x".repeat(299_990);
        String rest = "x".repeat(10) + "\r\n$2\r\nex\r\n$1\r\n5\r\n";
        for (int cut = 0; cut < rest.length(); cut++) {
            RequestDecoder decoder = new RequestDecoder(RespLimits.DEFAULT, bytes -> true);
            ByteBuf in = Unpooled.buffer().writeBytes(bytes(head + rest.substring(0, cut)));
            assertThat(decoder.next(in)).isNull();

            assertThat(decoder.skipLargeRequest()).isTrue();

            assertThat(decoder.skipLargeRequest()).isFalse();
            in.writeBytes(bytes(rest.substring(cut) + "*1\r\n$4\r\npi"));
            assertThat(decoder.next(in)).isSameAs(RequestDecoder.NO_MEMORY);
            assertThat(words(decoder.refusedHead())).containsExactly("set");
            assertThat(decoder.next(in)).isNull();
            assertThat(decoder.skipLargeRequest()).as("a small request").isFalse();
            assertThat(words(decoder.next(in.writeBytes(bytes("ng\r\n"))))).containsExactly("ping");
        }
    }

    @Test
    void readsRequestsCutAtEveryByte() {
        String wire = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$7\r\na\r\nb\0\377c\r\n" // A value with CRLF, zero and 255.
                + "PING\r\n" + "*1\r\n$4\r\nPING\r\n" + "*2\r\n$3\r\nGET\r\n$0\r\n\r\n" + "  get \"a b\"  'c'\n";
        for (List<byte[]> cut : cuts(bytes(wire))) {
            assertThat(decode(cut, SMALL))
                    .containsExactly(
                            List.of("SET", "k", "a\r\nb\0\377c"),
                            List.of("PING"),
                            List.of("PING"),
                            List.of("GET", ""),
                            List.of("get", "a b", "c"));
        }
    }

    @Test
    void ignoresEmptyRequestsAsRedisDoes() {
        assertThat(decode("*0\r\n*-1\r\n\r\n \r\n*1\r\n$1\r\nx\r\n")).containsExactly(List.of("x"));
    }

    @Test
    void readsLargeBulksAndManyArgumentsBeyondTheFirstPieces() {
        String value = "v".repeat(200_001);
        StringBuilder wire = new StringBuilder("*301\r\n$200001\r\n" + value + "\r\n");
        wire.append("$1\r\nx\r\n".repeat(300));
        byte[] whole = bytes(wire.toString());
        List<byte[]> pieces = new ArrayList<>();
        for (int at = 0; at < whole.length; at += 1000) {
            pieces.add(java.util.Arrays.copyOfRange(whole, at, Math.min(whole.length, at + 1000)));
        }
        List<List<String>> requests = decode(pieces, RespLimits.DEFAULT);
        assertThat(requests).hasSize(1);
        assertThat(requests.get(0)).hasSize(301).startsWith(value).endsWith("x");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"a\\x41\\n\\\"\\\\q\" 'it\\'s \\n' mid\"dle\""})
    void knowsTheQuotingOfInlineRequests(String line) {
        assertThat(decode(line + "\r\n")).containsExactly(List.of("aA\n\"\\q", "it's \\n", "middle"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    *x~                  | invalid multibulk length
                    *11~                 | invalid multibulk length
                    *99999999999999999999999~ | invalid multibulk length
                    *1~:3~               | expected '$', got ':'
                    *1~$-1~              | invalid bulk length
                    *1~$9999999999~      | invalid bulk length
                    *1~$~                | invalid bulk length
                    *1~$1a~              | invalid bulk length
                    *1~$00000000000000000000000000000000000000 | invalid bulk length
                    *1~$1~xyz            | expected CRLF after a bulk of 1 bytes
                    get "abc~            | unbalanced quotes in request
                    get 'a'b~            | unbalanced quotes in request
                    aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa | too big inline request
                    """)
    void refusesWhatIsMalformedOrTooLarge(String wire, String errorText) {
        byte[] whole = bytes(wire.replace("~", "\r\n"));
        for (List<byte[]> cut : cuts(whole)) {
            assertThatThrownBy(() -> decode(cut, SMALL))
                    .isInstanceOf(ProtocolError.class)
                    .hasMessage(errorText);
        }
    }

    @Test
    void dropsARequestThatIsTooLargeAndReadsTheNextOne() {
        String half = "$60\r\n" + "x".repeat(60) + "\r\n";
        for (String tooLarge : List.of(
                "*2\r\n" + half + half,
                "*1\r\n$101\r\n" + "x".repeat(101) + "\r\n",
                "*3\r\n" + half + half + "$0\r\n\r\n")) {
            RequestDecoder decoder = new RequestDecoder(SMALL, bytes -> true);
            ByteBuf in = buffer(tooLarge + "*1\r\n$4\r\nping\r\n");
            assertThat(decoder.next(in)).isSameAs(RequestDecoder.TOO_LARGE);
            assertThat(decoder.lastExcess()).contains("larger than the limit of 100 bytes");
            assertThat(words(decoder.next(in))).containsExactly("ping");
            assertThat(in.isReadable()).isFalse();
            in.release();
        }
    }

    @Test
    void aClientWithoutPasswordSendsOnlyShortRequests() {
        for (String tooLong : List.of("*11\r\n", "*2\r\n$4\r\nAUTH\r\n$16385\r\n")) {
            RequestDecoder decoder = new RequestDecoder(RespLimits.DEFAULT, bytes -> true, () -> true);
            assertThatThrownBy(() -> decoder.next(buffer(tooLong)))
                    .isInstanceOf(ProtocolError.class)
                    .hasMessageStartingWith("unauthenticated ");
        }
    }

    /** All clients share the memory for large requests. */
    @Test
    void clientsThatHaveNotAuthenticatedReserveNoMemory() {
        RequestDecoder decoder = new RequestDecoder(
                RespLimits.DEFAULT,
                bytes -> {
                    throw new AssertionError(bytes + " bytes were reserved");
                },
                () -> true);
        String argument = "$16000\r\n" + "x".repeat(16_000) + "\r\n";
        assertThatThrownBy(() -> decoder.next(buffer("*10\r\n" + argument.repeat(10))))
                .isInstanceOf(ProtocolError.class)
                .hasMessage("unauthenticated bulk length");
    }

    @Test
    void allocatesLittleForWhatIsOnlyAnnounced() {
        RequestDecoder decoder = new RequestDecoder(RespLimits.DEFAULT, bytes -> true);
        BulkReader bulk = new BulkReader();
        bulk.begin(8 * 1024 * 1024);
        assertThat(bulk.capacity()).isLessThanOrEqualTo(64 * 1024);
        assertThat(decoder.next(buffer("*1048576\r\n$8388608\r\nx"))).isNull();
        assertThat(decoder.capacity()).isLessThanOrEqualTo(64);
    }
}
