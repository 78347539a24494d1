package io.raftkv.cli.combined;

import io.raftkv.cli.certs.CertificateFolder;
import io.raftkv.config.ConfigException;
import io.raftkv.config.TextFile;
import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The keys of a node: the peer key and the CA, which all nodes share, and a certificate for the addresses of this one. The <em>key file</em>
 * brings the shared ones to a new node:
 *
 * <pre>
 * (line "file NAME" | content of that file)*
 * </pre>
 *
 * <p>Threads: one.
 */
final class NodeKeys {
    private static final String HEAD = "# The keys of a RaftKV cluster. Whoever has this file has all rights in it.\n";
    private static final Pattern PART = Pattern.compile(
            "^file (\\S+)\n(-----BEGIN .*?-----\n)(?=\\s*(?:^file |\\z))", Pattern.DOTALL | Pattern.MULTILINE);
    private static final int MAX_BYTES = 1 << 20;

    /** As long as the CA, because a node may run for years. */
    private static final int DAYS = 3_650;

    private final Path path;
    private final CertificateFolder files;

    NodeKeys(Path folder) {
        this.path = folder;
        this.files = new CertificateFolder(folder, DAYS);
    }

    /** Returns the keys in a data folder. */
    static NodeKeys in(Path data) {
        return new NodeKeys(data.resolve("keys"));
    }

    boolean exist() {
        return Files.exists(files.peers());
    }

    Path peerKey() {
        return files.peers();
    }

    Path authority() {
        return files.authority();
    }

    private List<Path> shared() {
        return List.of(files.authority(), files.authorityKey(), files.peers());
    }

    /** Returns the content of a key file with new keys. */
    static String newKeyFile() {
        return HEAD
                + CertificateFolder.newShared().entrySet().stream()
                        .map(file -> "file " + file.getKey() + "\n" + file.getValue())
                        .collect(Collectors.joining());
    }

    /** Returns the content of a key file with these keys. */
    String keyFile() throws IOException {
        StringBuilder content = new StringBuilder(HEAD);
        for (Path file : shared()) {
            content.append("file ").append(file.getFileName()).append('\n').append(Files.readString(file));
        }
        return content.toString();
    }

    void create() throws IOException {
        store(parts(newKeyFile()));
    }

    /**
     * Replaces the keys by those of a key file.
     *
     * @param isMember whether the node belongs to a cluster. Then the CA must stay the same
     */
    void take(Path keyFile, boolean isMember) throws IOException {
        String content;
        try (InputStream in = Files.newInputStream(keyFile)) {
            content = TextFile.decode(in.readNBytes(MAX_BYTES));
        } catch (NoSuchFileException e) {
            throw new ConfigException("key-file", "there is no file " + keyFile + "; make it by: raftkv node key FILE");
        } catch (CharacterCodingException e) {
            content = "";
        }
        Map<String, String> parts =
                parts(content.lines().map(line -> line.strip() + "\n").collect(Collectors.joining()));
        if (!shared().stream()
                .allMatch(file -> parts.containsKey(file.getFileName().toString()))) {
            throw new ConfigException(
                    "key-file", keyFile + " is incomplete, or no key file; make one by: raftkv node key FILE");
        }
        String authority = parts.get(files.authority().getFileName().toString());
        if (isMember && exist() && !Files.readString(files.authority()).equals(authority)) {
            throw new ConfigException(
                    "key-file",
                    keyFile + " has other keys than the cluster that " + path.getParent()
                            + " belongs to. To join another cluster, name an"
                            + " empty folder by --data. To let others join this one, run here: raftkv node key FILE");
        }
        store(parts);
    }

    private static Map<String, String> parts(String keyFile) {
        return PART.matcher(keyFile)
                .results()
                .collect(Collectors.toMap(part -> part.group(1), part -> part.group(2), (first, last) -> last));
    }

    /** The peer key comes last, so the others exist with it. */
    private void store(Map<String, String> parts) throws IOException {
        WholeFile.createFolder(path);
        for (Path file : shared()) {
            String content = Objects.requireNonNull(parts.get(file.getFileName().toString()));
            if (!Files.exists(file) || !Files.readString(file).equals(content)) {
                WholeFile.write(file, content);
            }
        }
    }

    /** Makes a certificate with which clients can check this node at these hosts, and returns its file. */
    Path certify(List<String> hosts) throws IOException {
        Files.deleteIfExists(files.servers());
        files.createServers(hosts);
        return files.servers();
    }
}
