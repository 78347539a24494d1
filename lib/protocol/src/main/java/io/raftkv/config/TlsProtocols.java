package io.raftkv.config;

import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The versions of TLS that clients may use. Version 1.3 is always among them, because the clients of RaftKV use no other. */
public enum TlsProtocols {
    FROM_1_3("TLSv1.3"),
    FROM_1_2("TLSv1.2 TLSv1.3");

    static final String ALLOWED = "allowed: TLSv1.3, or \"TLSv1.2 TLSv1.3\"";

    private final String text;

    TlsProtocols(String text) {
        this.text = text;
    }

    /** Reads names in any order and case, with spaces or commas between them. */
    static TlsProtocols parse(String names) {
        String sorted = Pattern.compile("[ ,]+")
                .splitAsStream(names.strip())
                .sorted(String.CASE_INSENSITIVE_ORDER)
                .collect(Collectors.joining(" "));
        return Stream.of(values())
                .filter(value -> value.text.equalsIgnoreCase(sorted))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'" + names + "' is not supported; " + ALLOWED));
    }

    @Override
    public String toString() {
        return text;
    }
}
