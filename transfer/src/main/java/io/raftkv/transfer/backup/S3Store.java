package io.raftkv.transfer.backup;

import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.file.WholeFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.HttpStatusCode;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.paginators.ListObjectsV2Iterable;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A folder in a bucket of S3. A file is written to this machine first, so that a slow upload keeps no old data in a server's memory, and an
 * interrupted one can continue with its next part.
 *
 * <p>Threads: one.
 */
public final class S3Store implements BackupStore {
    public static final String SCHEME = "s3://";

    private static final int PART_BYTES = 8 << 20;
    private static final int MAX_PARTS = 10_000;
    private static final int ATTEMPTS = 8;

    private final S3Client client;
    private final String bucket;
    /** Empty, or with a slash at its end. */
    private final String prefix;

    private final Path spool;

    private S3Store(S3Client client, String bucket, String prefix, Path spool) {
        this.client = client;
        this.bucket = bucket;
        this.prefix = prefix;
        this.spool = spool;
    }

    /**
     * Finds credentials as all tools of AWS do.
     *
     * @param endpoint of another server than that of AWS, or null
     * @param patience for a request without progress
     * @param spool the folder for drafts
     */
    public static BackupStore open(String location, @Nullable URI endpoint, Duration patience, Path spool) {
        String[] names = location.substring(SCHEME.length()).split("/", 2);
        if (names[0].isEmpty()) {
            throw new IllegalArgumentException(location + " names no bucket; write s3://BUCKET/FOLDER");
        }
        S3Client client = S3Client.builder()
                .httpClientBuilder(defaults -> new ImpatientHttpClient(patience))
                .region(region())
                .endpointOverride(endpoint)
                // Other servers have no host name for each bucket, and lack the newer checksums. Each request has an
                // MD5.
                .forcePathStyle(endpoint != null)
                .crossRegionAccessEnabled(endpoint == null)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(settings -> settings.chunkedEncodingEnabled(false))
                .overrideConfiguration(settings -> settings.retryStrategy(retries -> retries.maxAttempts(ATTEMPTS)))
                .build();
        String folder = names.length == 1 ? "" : names[1].replaceFirst("/+$", "");
        return new S3Store(client, names[0], folder.isEmpty() ? "" : folder + "/", spool);
    }

    /** Any region will do: AWS names the right one for a bucket, and most other servers have only this one. */
    private static Region region() {
        try {
            return new AwsRegionProviderChain(new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
                    .getRegion();
        } catch (SdkException none) {
            return Region.US_EAST_1;
        }
    }

    @FunctionalInterface
    private interface Request<T> {
        T send() throws IOException;
    }

    private <T> T call(String name, Request<T> request) throws IOException {
        try {
            return request.send();
        } catch (SdkException e) {
            String reason = String.valueOf(e.getMessage());
            throw new IOException(
                    location(name) + ": "
                            + (reason.startsWith("Unable to load credentials")
                                    ? "no credentials found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write ~/.aws/credentials. "
                                            + reason
                                    : reason),
                    e);
        }
    }

    @Override
    public List<String> missingRights(boolean deletes) throws IOException {
        String key = prefix + "raftkv-has-no-such-file";
        files(); // Fails with wrong credentials.
        Map<String, Runnable> requests = new TreeMap<>();
        requests.put("s3:ListBucketMultipartUploads", () -> unfinished(key));
        requests.put(
                "s3:ListMultipartUploadParts",
                () -> client.listParts(list -> list.bucket(bucket).key(key).uploadId("none")));
        if (deletes) {
            requests.put(
                    "s3:AbortMultipartUpload",
                    () -> client.abortMultipartUpload(
                            abort -> abort.bucket(bucket).key(key).uploadId("none")));
            requests.put(
                    "s3:DeleteObject",
                    () -> client.deleteObject(delete -> delete.bucket(bucket).key(key)));
        }
        return call("", () -> requests.entrySet().stream()
                .filter(right -> isRefused(right.getValue()))
                .map(Map.Entry::getKey)
                .toList());
    }

    /** Other errors do not count, because the request is about a file that does not exist. */
    private static boolean isRefused(Runnable request) {
        try {
            request.run();
            return false;
        } catch (S3Exception e) {
            return e.statusCode() == HttpStatusCode.FORBIDDEN;
        }
    }

    @Override
    public boolean mayWriteLate() {
        return true;
    }

    @Override
    public String location(String name) {
        return (SCHEME + bucket + "/" + prefix + name).replaceFirst("/$", "");
    }

    @Override
    public BackupStore child(String name) {
        return new S3Store(client, bucket, prefix + name + "/", spool);
    }

    private ListObjectsV2Iterable list() {
        return client.listObjectsV2Paginator(
                list -> list.bucket(bucket).prefix(prefix).delimiter("/"));
    }

    @Override
    public SortedSet<String> children() throws IOException {
        return call("", () -> list().commonPrefixes().stream()
                .map(child ->
                        child.prefix().substring(prefix.length(), child.prefix().length() - 1))
                .collect(Collectors.toCollection(TreeSet::new)));
    }

    @Override
    public SortedMap<String, Long> files() throws IOException {
        return call("", () -> {
            SortedMap<String, Long> files = new TreeMap<>();
            list().contents().forEach(file -> files.put(file.key().substring(prefix.length()), file.size()));
            files.remove(""); // Consoles create such an object for a folder.
            return files;
        });
    }

    @Override
    public InputStream open(String name) {
        return new Download(name);
    }

    /** Continues where a connection breaks. A restore may read so slowly that the server closes it. */
    private final class Download extends InputStream {
        private final String name;
        private @Nullable ResponseInputStream<GetObjectResponse> in;
        private long position;
        /** -1 until the first response. */
        private long length = -1;

        Download(String name) {
            this.name = name;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int from, int most) throws IOException {
            for (int attempt = 1; position != length; attempt++) {
                InputStream open = connected();
                try {
                    int count = open.read(bytes, from, most);
                    if (count >= 0) {
                        position += count;
                        return count;
                    } else if (position != length) {
                        throw new EOFException("the connection was closed");
                    }
                } catch (IOException | SdkException e) {
                    close();
                    if (attempt == ATTEMPTS) {
                        throw new IOException(location(name) + ": " + e.getMessage(), e);
                    }
                }
            }
            return -1;
        }

        private InputStream connected() throws IOException {
            if (in == null) {
                String range = position == 0 ? null : "bytes=" + position + "-";
                in = call(
                        name,
                        () -> client.getObject(
                                get -> get.bucket(bucket).key(prefix + name).range(range)));
                length = position + in.response().contentLength();
            }
            return in;
        }

        @Override
        public void close() {
            if (in != null) {
                in.abort();
                in = null;
            }
        }
    }

    private Path drafts() {
        return spool.resolve(
                UUID.nameUUIDFromBytes(ServerLink.word(location(""))).toString());
    }

    @Override
    public Path draft(String name) throws IOException {
        WholeFile.createFolder(drafts());
        return drafts().resolve(name);
    }

    @Override
    public void put(String name) throws IOException {
        Path draft = draft(name);
        long bytes = Files.size(draft);
        long stored = call(name, () -> {
            if (bytes <= PART_BYTES) {
                byte[] content = Files.readAllBytes(draft);
                client.putObject(
                        put -> put.bucket(bucket).key(prefix + name).contentMD5(Md5Utils.md5AsBase64(content)),
                        RequestBody.fromBytes(content));
            } else {
                putParts(prefix + name, draft, bytes);
            }
            return client.headObject(head -> head.bucket(bucket).key(prefix + name))
                    .contentLength();
        });
        if (stored != bytes) {
            throw new IOException(location(name) + " has " + stored + " bytes after an upload of " + bytes);
        }
        Files.delete(draft);
        removeEmptyFolders();
    }

    /** Continues an unfinished upload. Its parts stay if they have the checksum of the draft's parts. */
    private void putParts(String key, Path draft, long bytes) throws IOException {
        String upload = unfinished(key).stream()
                .filter(found -> found.key().equals(key))
                .map(MultipartUpload::uploadId)
                .findFirst()
                .orElseGet(() -> client.createMultipartUpload(
                                create -> create.bucket(bucket).key(key))
                        .uploadId());
        Map<Integer, String> present = new HashMap<>();
        client.listPartsPaginator(list -> list.bucket(bucket).key(key).uploadId(upload))
                .parts()
                .forEach(part -> present.put(part.partNumber(), part.eTag()));
        int partBytes = Math.toIntExact(Math.max(PART_BYTES, bytes / MAX_PARTS + 1));
        List<CompletedPart> parts = new ArrayList<>();
        try (InputStream in = Files.newInputStream(draft)) {
            for (long at = 0; at < bytes; at += partBytes) {
                int number = parts.size() + 1;
                byte[] content = in.readNBytes(partBytes);
                byte[] md5 = Md5Utils.computeMD5Hash(content);
                String tag = present.getOrDefault(number, "");
                if (!tag.contains(HexFormat.of().formatHex(md5))) {
                    tag = client.uploadPart(
                                    part -> part.bucket(bucket)
                                            .key(key)
                                            .uploadId(upload)
                                            .partNumber(number)
                                            .contentMD5(Base64.getEncoder().encodeToString(md5)),
                                    RequestBody.fromBytes(content))
                            .eTag();
                }
                parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
            }
        }
        client.completeMultipartUpload(
                complete -> complete.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
    }

    /** @param start of the keys. MinIO finds an upload only by its whole key */
    private List<MultipartUpload> unfinished(String start) {
        return client.listMultipartUploadsPaginator(list -> list.bucket(bucket).prefix(start)).uploads().stream()
                .filter(upload -> upload.key().startsWith(start))
                .toList();
    }

    private void abortUploads(String start, Predicate<String> names) throws IOException {
        for (MultipartUpload upload : call("", () -> unfinished(start))) {
            if (names.test(upload.key().substring(prefix.length()))) {
                call(
                        "",
                        () -> client.abortMultipartUpload(
                                abort -> abort.bucket(bucket).key(upload.key()).uploadId(upload.uploadId())));
            }
        }
    }

    @Override
    public void abortUploads(Predicate<String> names) throws IOException {
        abortUploads(prefix, names);
    }

    /** A draft with parts is emptied first. It then takes no space while S3 is down, and still shows which upload to abort. */
    @Override
    public void abandonDrafts(Predicate<String> names) throws IOException {
        List<String> inParts = new ArrayList<>();
        SortedMap<String, Long> abandoned = new LocalStore(drafts()).files();
        abandoned.keySet().removeIf(names.negate());
        for (Map.Entry<String, Long> draft : abandoned.entrySet()) {
            if (draft.getValue() == 0 || draft.getValue() > PART_BYTES) {
                Files.write(drafts().resolve(draft.getKey()), new byte[0]);
                inParts.add(draft.getKey());
            } else {
                Files.delete(drafts().resolve(draft.getKey()));
            }
        }
        for (String name : inParts) {
            abortUploads(prefix + name, name::equals);
            Files.delete(drafts().resolve(name));
        }
    }

    @Override
    public void delete(Predicate<String> names) throws IOException {
        abortUploads(names);
        abandonDrafts(names);
        for (String name : files().keySet()) {
            if (names.test(name)) {
                call(
                        name,
                        () -> client.deleteObject(
                                delete -> delete.bucket(bucket).key(prefix + name)));
            }
        }
        new LocalStore(drafts()).delete(names);
        removeEmptyFolders();
    }

    private void removeEmptyFolders() throws IOException {
        WholeFile.deleteIfEmpty(drafts());
        WholeFile.deleteIfEmpty(spool);
    }

    @Override
    public void close() {
        client.close();
    }
}
