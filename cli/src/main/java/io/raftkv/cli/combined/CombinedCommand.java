package io.raftkv.cli.combined;

import io.raftkv.admin.BuildInfo;
import io.raftkv.cli.certs.CertificateFolder;
import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.node.DirectLimit;
import io.raftkv.cli.node.Logging;
import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.resp.RedisVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code raftkv node}. */
@Command(
        name = "node",
        customSynopsis = {
            "raftkv node [FILE] [OPTION...]",
            "       raftkv node check [FILE] [OPTION...]",
            "       raftkv node init [FILE] [OPTION...]",
            "       raftkv node key KEY-FILE [FILE] [OPTION...]"
        },
        description = {
            "Run a whole node until SIGTERM: a KV server and a coordinator in one process. Without arguments it serves Redis clients at"
                    + " 127.0.0.1:6379, and keeps its data in ./raftkv-data.",
            "FILE is a redis.conf, or - for standard input, and each option is one more line of it. All settings of raftkv server count too, such as maxmemory,"
                    + " tls-cert-file, zone, admin and insecure.",
            "check says what a start with these arguments would refuse, and how much memory the data of Redis need. It changes nothing.",
            "init lets a node that other hosts can reach found a cluster alone, at its next start.",
            "key writes the file that a node needs to join: with the keys of the node in the data folder, or with new ones."
        },
        footer = {
            "",
            "Examples: raftkv node /etc/redis/redis.conf --port 6380",
            "          raftkv node key cluster.key",
            "          raftkv node --peers 10.0.0.1,10.0.0.2,10.0.0.3 --key-file cluster.key",
            "          raftkv node --join 10.0.0.1 --key-file cluster.key"
        },
        sortOptions = false)
public final class CombinedCommand implements Callable<Integer> {
    private static final Set<String> HELP = Set.of("-h", "--help");

    /** The first arguments that need nothing from the start script. */
    private static final Set<String> OTHER_TASKS = Set.of("init", "key", "heap", "-v", "--version");

    private final Console console;
    private final List<String> arguments = new ArrayList<>();

    public CombinedCommand(Console console) {
        this.console = console;
    }

    /** Returns the command. Its options serve only the help, because the arguments follow the rules of redis-server. */
    public CommandLine.Model.CommandSpec spec() {
        var spec = CommandLine.Model.CommandSpec.forAnnotatedObject(this);
        for (NodeOption option : NodeOption.values()) {
            spec.addOption(CommandLine.Model.OptionSpec.builder("--" + option)
                    .type(String.class)
                    .paramLabel(option.label)
                    .description(option.text)
                    .build());
        }
        return spec.preprocessor((rest, command, argument, info) -> {
            if (rest.stream().noneMatch(HELP::contains)) {
                while (!rest.isEmpty()) {
                    arguments.add(rest.pop());
                }
            } else {
                rest.retainAll(HELP);
            }
            return false;
        });
    }

    @Override
    public Integer call() throws Exception {
        return switch (arguments.isEmpty() ? "" : arguments.get(0)) {
            case "check" -> new StartCheck(console).run(directives(1));
            case "init" -> init(settings(1));
            case "key" -> writeKeyFile();
            case "heap" -> printHeap();
            case "-v", "--version" -> printVersion();
            case Launch.OPTION -> printVariables(arguments.subList(1, arguments.size()));
            default -> run(settings(0));
        };
    }

    private NodeSettings settings(int first) throws IOException {
        return new NodeSettings(directives(first));
    }

    private List<Directive> directives(int first) throws IOException {
        return new Launch(console).directives(arguments.subList(first, arguments.size()));
    }

    private int run(NodeSettings settings) throws Exception {
        settings.find(NodeOption.LOGLEVEL).ifPresent(level -> Logging.setLevel(level.value(CombinedCommand::levelOf)));
        settings.check();
        NodeLife life = new NodeLife(ProcessSettings.of(settings, console), console);
        Console log = life.log();
        return life.run(settings.data(), folder -> {
            NodePlan plan = NodePlan.of(settings, folder, console);
            plan.requireFreePorts();
            new CopyCheck(plan, folder).run(log::message);
            settings.warnings().forEach(log::message);
            ImageWarnings.of(settings, console).forEach(log::message);
            MachineLimits.warnOfMemory(plan.server());
            DirectLimit.warn();
            prepareFounding(plan, folder);
            NodePlan withData = new FirstImport(settings, folder, log).runIfDue(plan);
            folder.storeClientConfig(plan.founding().coordinators(), plan.peerKey());

            String alone = plan.founding().isAlone() ? NodeStatus.ALONE : null;
            RunningNode node = RunningNode.start(withData, folder, log::message, alone);
            MachineLimits.warnOfFiles(plan.server());
            node.listening().thenRun(() -> greet(plan, folder, alone, log));
            return node;
        });
    }

    /** A node that has begun to found a cluster alone may be started again with another line, or after others have founded one. */
    private static void prepareFounding(NodePlan plan, NodeFolder folder) throws IOException {
        NodeFolder.Stage stage = folder.state().stage();
        boolean hasBegun = stage == NodeFolder.Stage.FOUNDER || stage == NodeFolder.Stage.IMPORTING;
        if (!plan.founding().foundsAlone()) {
            if (hasBegun) {
                folder.beginAgain(NodeFolder.Stage.NEW);
            }
            return;
        }
        Optional<NodeAddress> member = new Neighbours(plan).inOtherCluster("");
        folder.beginAgain(member.isPresent() ? NodeFolder.Stage.NEW : NodeFolder.Stage.FOUNDER);
        if (member.isPresent()) {
            throw new IllegalStateException(
                    member.get() + " has a cluster already, so init is cancelled; start this node again to join it");
        }
    }

    static String levelOf(String ofRedis) {
        return switch (ofRedis.toLowerCase(Locale.ROOT)) {
            case "debug" -> "DEBUG";
            case "verbose" -> "INFO";
            case "notice", "warning" -> "WARN";
            case "nothing" -> "ERROR";
            default ->
                throw new IllegalArgumentException(
                        "'" + ofRedis + "' is unknown; allowed: debug, verbose, notice, warning or nothing");
        };
    }

    private static void greet(NodePlan plan, NodeFolder folder, @Nullable String state, Console console) {
        HostPort admin = plan.server().admin().listen();
        console.err()
                .println("listening on " + plan.ports() + "; nodes and cluster clients use "
                        + plan.founding().address() + ", and the Java clients "
                        + plan.founding().address().coordinator());
        console.err().println("data in " + folder.path() + (state == null ? "" : " (" + state + ")"));
        if (admin == null) {
            console.err().println("no dashboard, because admin is off");
        } else {
            HostPort reachable =
                    admin.isWildcard() ? plan.founding().address().server().withPort(admin.port()) : admin;
            console.err().println("dashboard at http://" + reachable + "/");
        }
    }

    private int init(NodeSettings settings) throws IOException {
        settings.check();
        if (settings.find(NodeOption.JOIN).isPresent()) {
            throw new IllegalArgumentException("a node with join never founds a cluster; leave it out for this node");
        }
        try (NodeFolder folder = NodeFolder.open(settings.data())) {
            if (folder.state().stage() == NodeFolder.Stage.MEMBER
                    || Files.exists(folder.coordinator().resolve("promise"))
                            && folder.state().stage() == NodeFolder.Stage.NEW) {
                throw new IllegalStateException(
                        folder.path() + " belongs to a cluster already; start the node without init");
            } else if (folder.state().stage() == NodeFolder.Stage.NEW) {
                folder.store(NodeFolder.State.of(NodeFolder.Stage.FOUNDER));
            }
            console.out().println("the next start with " + folder.path() + " founds a cluster of one node");
        }
        return ExitCode.OK;
    }

    private int writeKeyFile() throws IOException {
        if (arguments.size() < 2 || arguments.get(1).startsWith("-")) {
            throw new IllegalArgumentException("name the file to write, as in: raftkv node key cluster.key");
        }
        Path file = Path.of(arguments.get(1));
        Path data = settings(2).data();
        NodeKeys keys = NodeKeys.in(data);
        if (!keys.exist() && !Files.notExists(keys.peerKey())) {
            throw new IOException("this user may not read " + data + "; run the command as the user of the node");
        }
        CertificateFolder.create(file, keys.exist() ? keys.keyFile() : NodeKeys.newKeyFile());
        console.out()
                .println("created " + file
                        + (keys.exist()
                                ? " with the keys of the node in "
                                : " with keys for a new cluster, because there is no node in ")
                        + data);
        console.err().println("It gives all rights. Copy it to each new node, and name it there by --key-file.");
        return ExitCode.OK;
    }

    /** Prints the MiB of heap that {@code maxmemory} needs, or 0. */
    private int printHeap() throws IOException {
        console.out().println(MachineLimits.neededHeapBytes(settings(1)) >> 20);
        return ExitCode.OK;
    }

    private int printVariables(List<String> ofNode) throws IOException {
        String task = ofNode.isEmpty() ? "" : ofNode.get(0);
        if (task.equals("check")) {
            new Launch(console).printVariablesOfCheck(ofNode.subList(1, ofNode.size()));
        } else if (!OTHER_TASKS.contains(task)) {
            new Launch(console).printVariables(ofNode);
        }
        return ExitCode.OK;
    }

    /** Programs that start redis-server read this form. */
    private int printVersion() {
        console.out().println("Redis server v=" + RedisVersion.TEXT + " raftkv=" + BuildInfo.OWN.version());
        return ExitCode.OK;
    }
}
