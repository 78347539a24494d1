package io.raftkv.transfer.share;

import io.raftkv.transfer.text.ArgumentSplitter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of MONITOR.
 *
 * @param client its address, or {@code lua}
 * @param text the command as the server has quoted it, in printable ASCII
 */
record MonitorLine(int database, String client, String text) {
    private static final Pattern HEAD = Pattern.compile("\\S+ \\[(\\d+) (\\S+)] ");
    private static final Pattern MORE_BYTES = Pattern.compile("\"\\.\\.\\. \\(\\d+ more bytes\\)");
    private static final Pattern MORE_ARGUMENTS = Pattern.compile(" \\.\\.\\. \\((\\d+) more arguments\\)$");

    /** @throws IllegalStateException if the line has another form */
    static MonitorLine parse(String line) {
        Matcher head = HEAD.matcher(line);
        if (!head.lookingAt()) {
            throw new IllegalStateException("a server has replied to MONITOR with an unknown kind of line");
        }
        return new MonitorLine(Integer.parseInt(head.group(1)), head.group(2), line.substring(head.end()));
    }

    boolean isOfScript() {
        return client.equals("lua");
    }

    /** Returns the name and the arguments. The last shown one stands in for those that the server has left out, so keys keep their places. */
    byte[][] args() {
        Matcher more = MORE_ARGUMENTS.matcher(text);
        boolean isCut = text.endsWith(" more arguments)") && more.find();
        String shown = MORE_BYTES
                .matcher(isCut ? text.substring(0, more.start()) : text)
                .replaceAll("\"");
        List<byte[]> words = ArgumentSplitter.split(shown.getBytes(StandardCharsets.US_ASCII));
        byte[][] args = words.toArray(new byte[words.size() + (isCut ? Integer.parseInt(more.group(1)) : 0)][]);
        Arrays.fill(args, words.size(), args.length, words.get(words.size() - 1));
        return args;
    }
}
