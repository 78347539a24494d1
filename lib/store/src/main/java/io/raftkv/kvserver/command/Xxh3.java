package io.raftkv.kvserver.command;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The hash XXH3 by Yann Collet, with 64 or 128 bits and without a seed, as its <a
 * href="https://github.com/Cyan4973/xxHash/blob/dev/doc/xxhash_spec.md">specification</a> describes it. Redis calls it the digest of a
 * string.
 *
 * <p>Threads: any.
 */
public final class Xxh3 {
    private static final long PRIME32_1 = 0x9E3779B1L;
    private static final long PRIME32_2 = 0x85EBCA77L;
    private static final long PRIME32_3 = 0xC2B2AE3DL;
    private static final long PRIME64_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME64_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME64_3 = 0x165667B19E3779F9L;
    private static final long PRIME64_4 = 0x85EBCA77C2B2AE63L;
    private static final long PRIME64_5 = 0x27D4EB2F165667C5L;
    private static final long PRIME_MX1 = 0x165667919E3779F9L;
    private static final long PRIME_MX2 = 0x9FB21C651E98DF25L;

    private static final byte[] SECRET = HexFormat.of()
            .parseHex("b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
                    + "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
                    + "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
                    + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
                    + "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e"
                    + "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e");

    private static final int LANES = 8;
    private static final int STRIPE_BYTES = LANES * Long.BYTES;
    private static final int BLOCK_STRIPES = (SECRET.length - STRIPE_BYTES) / Long.BYTES;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private Xxh3() {}

    public static long hash(byte[] input) {
        return input.length <= 16 ? ofSmall(input) : input.length <= 240 ? ofMedium(input) : ofLarge(input);
    }

    private static long u64(byte[] bytes, int at) {
        return (long) LONGS.get(bytes, at);
    }

    private static long u32(byte[] bytes, int at) {
        return (int) INTS.get(bytes, at) & 0xffffffffL;
    }

    /** Returns the exclusive or of both halves of the product, which has 128 bits. */
    private static long fold(long a, long b) {
        return a * b ^ Math.unsignedMultiplyHigh(a, b);
    }

    private static long avalanche(long value) {
        long x = (value ^ value >>> 37) * PRIME_MX1;
        return x ^ x >>> 32;
    }

    private static long avalancheXxh64(long value) {
        long x = (value ^ value >>> 33) * PRIME64_2;
        x = (x ^ x >>> 29) * PRIME64_3;
        return x ^ x >>> 32;
    }

    private static long ofSmall(byte[] input) {
        int length = input.length;
        if (length > 8) {
            long low = u64(SECRET, 24) ^ u64(SECRET, 32) ^ u64(input, 0);
            long high = u64(SECRET, 40) ^ u64(SECRET, 48) ^ u64(input, length - 8);
            return avalanche(length + Long.reverseBytes(low) + high + fold(low, high));
        } else if (length >= 4) {
            long x = u64(SECRET, 8) ^ u64(SECRET, 16) ^ (u32(input, length - 4) | u32(input, 0) << 32);
            x = (x ^ Long.rotateLeft(x, 49) ^ Long.rotateLeft(x, 24)) * PRIME_MX2;
            x = (x ^ (x >>> 35) + length) * PRIME_MX2;
            return x ^ x >>> 28;
        } else if (length > 0) {
            long last = input[length - 1] & 0xff;
            long first = input[0] & 0xff;
            long middle = input[length >> 1] & 0xff;
            return avalancheXxh64(
                    u32(SECRET, 0) ^ u32(SECRET, 4) ^ (last | (long) length << 8 | first << 16 | middle << 24));
        }
        return avalancheXxh64(u64(SECRET, 56) ^ u64(SECRET, 64));
    }

    private static long mix(byte[] input, int at, int secretAt) {
        return fold(u64(input, at) ^ u64(SECRET, secretAt), u64(input, at + 8) ^ u64(SECRET, secretAt + 8));
    }

    private static long ofMedium(byte[] input) {
        int length = input.length;
        long sum = length * PRIME64_1;
        if (length <= 128) {
            for (int i = (length - 1) / 32; i >= 0; i--) {
                sum += mix(input, 16 * i, 32 * i) + mix(input, length - 16 * i - 16, 32 * i + 16);
            }
            return avalanche(sum);
        }
        for (int i = 0; i < 8; i++) {
            sum += mix(input, 16 * i, 16 * i);
        }
        sum = avalanche(sum);
        for (int i = 8; i < length / 16; i++) {
            sum += mix(input, 16 * i, 16 * (i - 8) + 3);
        }
        return avalanche(sum + mix(input, length - 16, 119));
    }

    private static long ofLarge(byte[] input) {
        return merge(sumsOf(input), 11, input.length * PRIME64_1);
    }

    private static long[] sumsOf(byte[] input) {
        long[] sums = {PRIME32_3, PRIME64_1, PRIME64_2, PRIME64_3, PRIME64_4, PRIME32_2, PRIME64_5, PRIME32_1};
        int last = (input.length - 1) / STRIPE_BYTES;
        for (int stripe = 0; stripe < last; stripe += BLOCK_STRIPES) {
            accumulate(sums, input, stripe * STRIPE_BYTES, 0, Math.min(BLOCK_STRIPES, last - stripe));
            if (last - stripe >= BLOCK_STRIPES) {
                scramble(sums);
            }
        }
        accumulate(sums, input, input.length - STRIPE_BYTES, SECRET.length - 71, 1);
        return sums;
    }

    private static long merge(long[] sums, int secretFrom, long start) {
        long result = start;
        for (int i = 0; i < LANES; i += 2) {
            int secretAt = secretFrom + i * Long.BYTES;
            result += fold(sums[i] ^ u64(SECRET, secretAt), sums[i + 1] ^ u64(SECRET, secretAt + 8));
        }
        return avalanche(result);
    }

    /** Takes two lanes at a time through all stripes, so that their sums stay in registers. */
    private static void accumulate(long[] sums, byte[] input, int at, int secretAt, int stripes) {
        for (int i = 0; i < LANES; i += 2) {
            long even = sums[i];
            long odd = sums[i + 1];
            for (int stripe = 0; stripe < stripes; stripe++) {
                int inInput = at + i * Long.BYTES + stripe * STRIPE_BYTES;
                int inSecret = secretAt + i * Long.BYTES + stripe * Long.BYTES;
                long first = u64(input, inInput);
                long second = u64(input, inInput + Long.BYTES);
                even += second + productOfHalves(first ^ u64(SECRET, inSecret));
                odd += first + productOfHalves(second ^ u64(SECRET, inSecret + Long.BYTES));
            }
            sums[i] = even;
            sums[i + 1] = odd;
        }
    }

    private static long productOfHalves(long value) {
        return (value & 0xffffffffL) * (value >>> 32);
    }

    private static void scramble(long[] sums) {
        for (int i = 0; i < LANES; i++) {
            long secret = u64(SECRET, SECRET.length - STRIPE_BYTES + i * Long.BYTES);
            sums[i] = (sums[i] ^ sums[i] >>> 47 ^ secret) * PRIME32_1;
        }
    }

    /** Returns the low and the high half of the hash with 128 bits, for an input of at least 4 bytes. */
    public static long[] hash128(byte[] input) {
        int length = input.length;
        if (length > 240) {
            long[] sums = sumsOf(input);
            return new long[] {
                merge(sums, 11, length * PRIME64_1), merge(sums, SECRET.length - 75, ~(length * PRIME64_2))
            };
        }
        return length > 16 ? wideOfMedium(input) : length > 8 ? wideOfSmall(input) : wideOfTiny(input);
    }

    private static long[] wideOfTiny(byte[] input) {
        long x = u64(SECRET, 16) ^ u64(SECRET, 24) ^ (u32(input, 0) | u32(input, input.length - 4) << 32);
        long factor = PRIME64_1 + ((long) input.length << 2);
        long high = Math.unsignedMultiplyHigh(x, factor) + (x * factor << 1);
        long low = x * factor ^ high >>> 3;
        low = (low ^ low >>> 35) * PRIME_MX2;
        return new long[] {low ^ low >>> 28, avalanche(high)};
    }

    private static long[] wideOfSmall(byte[] input) {
        long last = u64(input, input.length - 8);
        long first = u64(SECRET, 32) ^ u64(SECRET, 40) ^ u64(input, 0) ^ last;
        long second = u64(SECRET, 48) ^ u64(SECRET, 56) ^ last;
        long high = Math.unsignedMultiplyHigh(first, PRIME64_1) + second + (second & 0xffffffffL) * (PRIME32_2 - 1);
        long low = first * PRIME64_1 + ((long) (input.length - 1) << 54) ^ Long.reverseBytes(high);
        return new long[] {
            avalanche(low * PRIME64_2), avalanche(Math.unsignedMultiplyHigh(low, PRIME64_2) + high * PRIME64_2)
        };
    }

    private static long[] wideOfMedium(byte[] input) {
        int length = input.length;
        long[] sums = {length * PRIME64_1, 0};
        if (length <= 128) {
            for (int i = (length - 1) / 32; i >= 0; i--) {
                mixTwo(sums, input, 16 * i, length - 16 * i - 16, 32 * i);
            }
        } else {
            for (int i = 0; i < 4; i++) {
                mixTwo(sums, input, 32 * i, 32 * i + 16, 32 * i);
            }
            Arrays.setAll(sums, i -> avalanche(sums[i]));
            for (int i = 4; i < length / 32; i++) {
                mixTwo(sums, input, 32 * i, 32 * i + 16, 32 * (i - 4) + 3);
            }
            mixTwo(sums, input, length - 16, length - 32, 103);
        }
        long high = sums[0] * PRIME64_1 + sums[1] * PRIME64_4 + length * PRIME64_2;
        return new long[] {avalanche(sums[0] + sums[1]), -avalanche(high)};
    }

    private static void mixTwo(long[] sums, byte[] input, int first, int second, int secretAt) {
        sums[0] = sums[0] + mix(input, first, secretAt) ^ u64(input, second) + u64(input, second + 8);
        sums[1] = sums[1] + mix(input, second, secretAt + 16) ^ u64(input, first) + u64(input, first + 8);
    }
}
