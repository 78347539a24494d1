package io.raftkv.cli.certs;

import io.raftkv.net.OwnerOnly;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.IssuedCertificate;
import io.raftkv.transfer.file.FileOutput;
import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A folder with the keys and certificates of a cluster. Only its owner can read a new file with a key. Only a renewal replaces a file.
 *
 * <p>Threads: one.
 */
public final class CertificateFolder {
    /** The peer key and the CA are valid for ten years, because the cluster stops when they have expired. */
    private static final int LONG_DAYS = 3650;

    private static final String PEERS = "peers.pem";
    private static final String AUTHORITY = "ca.pem";
    private static final String AUTHORITY_KEY = "ca.key";

    private final Path folder;
    private final int days;

    /** @param days how long the certificates of servers and clients are valid */
    public CertificateFolder(Path folder, int days) {
        this.folder = folder;
        this.days = days;
    }

    /** Returns the file by which the members of the cluster recognise each other. */
    public Path peers() {
        return folder.resolve(PEERS);
    }

    /** Returns the certificate of the CA, with which clients check the servers. */
    public Path authority() {
        return folder.resolve(AUTHORITY);
    }

    /** Returns the private key of the CA. Only this command needs it. */
    public Path authorityKey() {
        return folder.resolve(AUTHORITY_KEY);
    }

    /** Returns the certificate and the private key of the servers. */
    public Path servers() {
        return folder.resolve("server.pem");
    }

    /** Returns the certificate and the private key of a client. */
    public Path client(String user) {
        return folder.resolve("client-" + user + ".pem");
    }

    /** Creates the folder, the peer key and the CA, unless they exist. Returns the files that were created. */
    public List<Path> prepare() throws IOException {
        Files.createDirectories(folder);
        if (Files.exists(peers()) || Files.exists(authority())) {
            return List.of();
        }
        for (Map.Entry<String, String> file : newShared().entrySet()) {
            create(folder.resolve(file.getKey()), file.getValue());
        }
        setPublic(authority());
        return List.of(peers(), authority(), authorityKey());
    }

    /** Returns a new peer key and a new CA, by the names of their files. */
    public static SortedMap<String, String> newShared() {
        IssuedCertificate peers =
                CertificateBuilder.named("RaftKV members").validDays(LONG_DAYS).selfSigned();
        IssuedCertificate authority = CertificateBuilder.named("RaftKV CA")
                .authority()
                .validDays(LONG_DAYS)
                .selfSigned();
        return new TreeMap<>(
                Map.of(PEERS, peers.pem(), AUTHORITY_KEY, authority.keyPem(), AUTHORITY, authority.certificatePem()));
    }

    /** Creates a certificate with which servers can use these host names and IP addresses. */
    public void createServers(List<String> hosts) throws IOException {
        create(servers(), forServers(hosts));
    }

    /** @param hosts empty for those of the present certificate */
    void renewServers(List<String> hosts) throws IOException {
        List<String> names =
                hosts.isEmpty() ? IssuedCertificate.read(servers(), servers()).hosts() : hosts;
        if (names.isEmpty()) {
            throw new IllegalArgumentException(servers() + " names no hosts; add --host");
        }
        replace(servers(), forServers(names));
    }

    /** Contains the certificate of the CA too, so that the servers can report its expiry. */
    private String forServers(List<String> hosts) throws IOException {
        IssuedCertificate issuer = issuer();
        return CertificateBuilder.named(hosts.get(0))
                        .hosts(hosts)
                        .validDays(days)
                        .issuedBy(issuer)
                        .pem()
                + issuer.certificatePem();
    }

    /** Creates a certificate whose common name is the name of a user. */
    public void createClient(String user) throws IOException {
        create(client(user), forClient(user));
    }

    void renewClient(String user) throws IOException {
        replace(client(user), forClient(user));
    }

    private String forClient(String user) throws IOException {
        return CertificateBuilder.named(user)
                .onlyForClients()
                .validDays(days)
                .issuedBy(issuer())
                .pem();
    }

    Instant authorityEnd() throws IOException {
        return issuer().certificate().getNotAfter().toInstant();
    }

    private IssuedCertificate issuer() throws IOException {
        for (Path file : List.of(authority(), authorityKey())) {
            if (!Files.exists(file)) {
                throw new IOException(file + " is missing; run this command where the CA was made");
            }
        }
        return IssuedCertificate.read(authority(), authorityKey());
    }

    /**
     * Creates a file that only its owner can read.
     *
     * @throws IOException if the file exists or cannot be written
     */
    public static void create(Path file, String content) throws IOException {
        try {
            OwnerOnly.createFile(file);
        } catch (FileAlreadyExistsException e) {
            throw new IOException(file + " exists and is not replaced; rename it first", e);
        }
        try {
            FileOutput.naming(file, () -> Files.writeString(file, content));
        } catch (IOException e) {
            Files.deleteIfExists(file); // The next attempt would refuse to replace it.
            throw e;
        }
    }

    /** Replaces a file at once, and keeps its owner, group and permissions. So the services that have read it can read the new one. */
    private static void replace(Path link, String content) throws IOException {
        Path file = link.toRealPath();
        Path draft = WholeFile.temporary(file);
        Files.deleteIfExists(draft);
        create(draft, content);
        PosixFileAttributeView rights = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
        if (rights != null) {
            PosixFileAttributes old = Files.readAttributes(file, PosixFileAttributes.class);
            rights.setOwner(old.owner());
            rights.setGroup(old.group());
            rights.setPermissions(old.permissions());
        }
        WholeFile.finish(file);
    }

    private static void setPublic(Path file) throws IOException {
        PosixFileAttributeView rights = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        if (rights != null) {
            rights.setPermissions(PosixFilePermissions.fromString("rw-r--r--"));
        }
    }
}
