package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists from outside what scripts and programs can rely on, one fact in each line. A later build must have all lines of a release. */
final class Interfaces {
    /** The names and the label of an option in a help text, such as {@code -c, --config=FILE} or {@code --data DIR}. */
    private static final Pattern OPTION =
            Pattern.compile("(?m)^ {2,6}(-{1,2}[\\w-]+(?:, -{1,2}[\\w-]+)*)(?:\\[?[= ](\\S+))?");

    /** The name in a line of a list of commands. */
    private static final Pattern COMMAND = Pattern.compile("(?m)^  ([a-z][a-z-]*)  ");

    private static final Pattern VARIABLE = Pattern.compile("(?m)^# (RAFTKV_\\w+) ");
    private static final Pattern METRIC = Pattern.compile("(?m)^# TYPE (raftkv_\\w+ \\w+)$");

    private static final Pattern SAMPLE = Pattern.compile("(?m)^(raftkv_\\w+)\\{(.*)\\} ");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");

    /** Scripts and styles of the dashboard are missing: only its own page names them. */
    private static final List<String> REQUESTS = List.of(
            "GET /",
            "GET /livez",
            "GET /readyz",
            "GET /readyz/plain",
            "GET /readyz/server",
            "GET /metrics",
            "GET /dashboard/services",
            "GET /dashboard/service?name=kv",
            "POST /dashboard/split?shard=9",
            "POST /dashboard/merge?shard=9&into=8",
            "POST /dashboard/cancel?shard=9",
            "GET /dashboard/cluster",
            "GET /dashboard/load",
            "GET /dashboard/explain?shard=0",
            "GET /dashboard/slots?row=0",
            "GET /dashboard/move?shard=0&group=1",
            "GET /dashboard/drain?server=none",
            "GET /dashboard/transfer?shard=0&server=none",
            "POST /dashboard/move?shard=0&group=2",
            "POST /dashboard/drain?server=none",
            "POST /dashboard/transfer?shard=0&server=none",
            "POST /dashboard/command?word=GET&word=key");

    private final SortedSet<String> lines = new TreeSet<>();

    /** Runs {@code raftkv <arguments>}, and returns its output. */
    interface Launcher {
        String run(String... arguments) throws Exception;
    }

    private Interfaces() {}

    /** Returns the commands, flags and environment variables of the command line. */
    static SortedSet<String> ofPrograms(Build build, Launcher launcher) throws Exception {
        Interfaces found = new Interfaces();
        found.addCommand(launcher, List.of());
        String ctl = launcher.run("ctl", "help") + "  setup  is hidden";
        for (String name : matches(COMMAND, ctl).map(match -> match.group(1)).toList()) {
            if (!List.of("help", "exit").contains(name)) {
                found.addCommand(launcher, List.of("ctl", name));
            }
        }
        found.addOptions("FastTest/start.sh", Build.output(build.home(), List.of("FastTest/start.sh", "--help")));
        matches(VARIABLE, Files.readString(build.home().resolve("bin/raftkv")))
                .forEach(match -> found.lines.add("variable " + match.group(1)));
        return found.lines;
    }

    private void addCommand(Launcher launcher, List<String> words) throws Exception {
        String help = launcher.run(with(words, "--help").toArray(String[]::new));
        addOptions(
                String.join(
                        " ", Stream.concat(Stream.of("raftkv"), words.stream()).toList()),
                help);
        int list = help.indexOf("\nCommands:\n");
        for (MatchResult command :
                matches(COMMAND, list < 0 ? "" : help.substring(list)).toList()) {
            addCommand(launcher, with(words, command.group(1)));
        }
    }

    private void addOptions(String program, String help) {
        matches(OPTION, help).forEach(option -> {
            String label = option.group(2);
            for (String name : option.group(1).split(", ")) {
                lines.add("flag " + program + " " + name + (label == null ? "" : " VALUE"));
                if (label != null && label.matches("[a-z]+(\\|[a-z]+)+")) {
                    Stream.of(label.split("\\|"))
                            .forEach(word -> lines.add("flag " + program + " " + name + " " + word));
                }
            }
        });
    }

    /** Returns the commands, HTTP routes and metrics of a running cluster. */
    static SortedSet<String> ofServers(SmallCluster cluster) throws Exception {
        Interfaces found = new Interfaces();
        found.addCommands("coordinator", cluster, cluster.coordinatorPort);
        found.addCommands("server", cluster, cluster.serverPort);
        found.addCommands("plain", cluster, cluster.plainPort);
        found.addRoutes("coordinator", cluster.coordinatorAdminPort);
        found.addRoutes("server", cluster.serverAdminPort);
        return found.lines;
    }

    private void addCommands(String role, SmallCluster cluster, int port) throws Exception {
        try (Connection connection = cluster.connect(port)) {
            assertThat(connection.ask("SELECT x").isError())
                    .as("an error, for its metric")
                    .isTrue();
            for (RespValue command : connection.call("COMMAND").asList()) {
                List<RespValue> row = command.asList();
                Stream.concat(Stream.of(command), row.get(row.size() - 1).asList().stream())
                        .forEach(each -> lines.add(
                                "command " + role + " " + each.asList().get(0).asText()));
            }
        }
    }

    private void addRoutes(String role, int port) throws IOException, InterruptedException {
        HttpClient client = HttpClient.newHttpClient();
        for (String request : REQUESTS) {
            String[] words = request.split(" ");
            HttpResponse<InputStream> response = client.send(
                    HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + words[1]))
                            .method(words[0], HttpRequest.BodyPublishers.noBody())
                            .header("x-raftkv", "1")
                            .timeout(Patience.LIMIT)
                            .build(),
                    HttpResponse.BodyHandlers.ofInputStream());
            // Not all are read: streams of events have no end.
            try (InputStream body = response.body()) {
                if (response.statusCode() != 404) {
                    String type = response.headers()
                            .firstValue("content-type")
                            .orElse("")
                            .split(";")[0];
                    lines.add("route " + role + " " + request + " " + response.statusCode() + " " + type);
                }
                if (words[1].equals("/metrics")) {
                    addMetrics(role, new String(body.readAllBytes(), StandardCharsets.UTF_8));
                }
            }
        }
    }

    private void addMetrics(String role, String page) {
        matches(METRIC, page).forEach(metric -> lines.add("metric " + role + " " + metric.group(1)));
        matches(SAMPLE, page).forEach(sample -> matches(LABEL, sample.group(2))
                .forEach(label -> lines.add("label " + role + " " + sample.group(1) + " " + label.group(1))));
    }

    private static Stream<MatchResult> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results();
    }

    private static List<String> with(List<String> words, String last) {
        List<String> all = new ArrayList<>(words);
        all.add(last);
        return all;
    }
}
