package io.raftkv.config;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An address: a host name or IP address, and a port. All programs read addresses with this class, so that each program
 * accepts the addresses of the others. Equal addresses are equal values, because the host has a normal form: names in lower case,
 * 127.0.0.1 for {@code localhost}, and IPv6 addresses as in RFC 5952.
 *
 * <p>Threads: immutable.
 *
 * @param host a name, an IPv4 address, or an IPv6 address without brackets; empty for 127.0.0.1
 * @param port {@code [0, 65535]}; 0 stands for a free port and is valid only for listening
 */
public record HostPort(String host, int port) {
    /** Describes the forms that {@link #parse} accepts, for error texts. */
    public static final String ALLOWED =
            "allowed: host:port, :port (the host is then 127.0.0.1) or [IPv6 address]:port, the port 0 to 65535";

    private static final String LOCAL = "127.0.0.1";
    /** The limit of the DNS. */
    private static final int MAX_HOST_CHARS = 253;

    private static final int SHOWN_CHARS = 100;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?");
    /** The part after % names a network interface. */
    private static final Pattern IPV6 = Pattern.compile("([0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*)(%[A-Za-z0-9._-]+)?");

    private static final Pattern ZEROS = Pattern.compile("(^|:)0(:0)+(:|$)");

    public HostPort {
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("the port " + port + " is out of range; " + ALLOWED);
        }
        host = normal(host);
    }

    /**
     * Reads {@code host:port}, {@code :port} (the host is then 127.0.0.1) or {@code [IPv6]:port}. The last colon separates the
     * port, so that an IPv6 address needs no brackets.
     *
     * @throws IllegalArgumentException if the text has another form; the message lists the allowed forms
     */
    public static HostPort parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 0) {
            throw new IllegalArgumentException("'" + shown(text) + "' is not an address; " + ALLOWED);
        }
        String port = text.substring(colon + 1);
        if (port.isEmpty() || port.length() > 5 || !port.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw new IllegalArgumentException("'" + shown(text) + "' has no number as its port; " + ALLOWED);
        }
        String host = text.substring(0, colon);
        boolean isBracketed = host.startsWith("[") && host.endsWith("]");
        if (isBracketed && host.indexOf(':') < 0) {
            throw new IllegalArgumentException("'" + shown(host) + "' is not an IPv6 address; " + ALLOWED);
        }
        return new HostPort(isBracketed ? host.substring(1, host.length() - 1) : host, Integer.parseInt(port));
    }

    /** Reads an address as {@link #parse} does. Returns null if the text is not an address. */
    public static @Nullable HostPort parseOrNull(String text) {
        try {
            return parse(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static String normal(String host) {
        if (host.isEmpty() || host.equalsIgnoreCase("localhost")) {
            return LOCAL;
        }
        if (host.length() <= MAX_HOST_CHARS) {
            if (NAME.matcher(host).matches()) {
                return host.toLowerCase(Locale.ROOT);
            }
            Matcher ipv6 = IPV6.matcher(host);
            if (ipv6.matches()) {
                return normalIpv6(ipv6.group(1)) + Objects.requireNonNullElse(ipv6.group(2), "");
            }
        }
        throw noHost(host);
    }

    private static String normalIpv6(String address) {
        String all;
        try {
            all = InetAddress.getByName(address).getHostAddress(); // A text with a colon is never looked up in the DNS.
        } catch (UnknownHostException e) {
            throw noHost(address);
        }
        String longest = "";
        for (Matcher zeros = ZEROS.matcher(all); zeros.find(); ) {
            longest = zeros.group().length() > longest.length() ? zeros.group() : longest;
        }
        return longest.isEmpty() ? all : all.replaceFirst(longest, "::");
    }

    private static IllegalArgumentException noHost(String host) {
        return new IllegalArgumentException("'" + shown(host) + "' is not a host name or IP address; " + ALLOWED);
    }

    private static String shown(String text) {
        return text.length() <= SHOWN_CHARS ? text : text.substring(0, SHOWN_CHARS) + "...";
    }

    /**
     * Reads a list of addresses separated by commas. Blanks around the commas are allowed.
     *
     * @throws IllegalArgumentException if an item is empty or not an address
     */
    public static List<HostPort> parseList(String text) {
        List<HostPort> list = new ArrayList<>();
        for (String item : text.split(",", -1)) {
            list.add(parse(item.strip()));
        }
        return List.copyOf(list);
    }

    /** Returns an address with the same host and another port. */
    public HostPort withPort(int other) {
        return new HostPort(host, other);
    }

    /** Returns whether the host stands for all addresses of a machine. Such an address is valid only for listening. */
    public boolean isWildcard() {
        return host.equals("0.0.0.0") || host.equals("::");
    }

    /** Resolves the host name, which may block. */
    public InetSocketAddress socketAddress() {
        return new InetSocketAddress(host, port);
    }

    /** Returns {@code host:port}, with an IPv6 address in brackets. {@link #parse} reads this form. */
    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
