package io.raftkv.transfer.backup;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;

/**
 * Fails a request that makes no progress. The JDK's HTTP client has a time limit only for reads. A write can block without end. With TLS,
 * closing the socket can block too. So the request and its abort run on threads that the caller can leave behind.
 *
 * <p>Threads: any.
 */
final class ImpatientHttpClient implements SdkHttpClient {
    private final SdkHttpClient client;
    private final Duration patience;
    private final ExecutorService threads = Executors.newCachedThreadPool(new DefaultThreadFactory("raftkv-s3", true));

    ImpatientHttpClient(Duration patience) {
        this.patience = patience;
        this.client = UrlConnectionHttpClient.builder().socketTimeout(patience).build();
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        AtomicLong progressNanos = new AtomicLong(System.nanoTime());
        ExecutableHttpRequest sending = client.prepareRequest(HttpExecuteRequest.builder()
                .request(request.httpRequest())
                .contentStreamProvider(request.contentStreamProvider()
                        .map(body -> watched(body, progressNanos))
                        .orElse(null))
                .build());
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                try {
                    return await(threads.submit(sending), progressNanos);
                } catch (IOException e) {
                    abort();
                    throw e;
                }
            }

            @Override
            public void abort() {
                threads.execute(sending::abort);
            }
        };
    }

    private static ContentStreamProvider watched(ContentStreamProvider body, AtomicLong progressNanos) {
        return () -> new FilterInputStream(body.newStream()) {
            @Override
            public int read(byte[] target, int from, int most) throws IOException {
                progressNanos.set(System.nanoTime());
                return super.read(target, from, most);
            }
        };
    }

    private HttpExecuteResponse await(Future<HttpExecuteResponse> response, AtomicLong progressNanos)
            throws IOException {
        while (true) {
            long known = progressNanos.get();
            try {
                return response.get(known + patience.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                if (progressNanos.get() == known) {
                    throw new IOException(
                            "the server has taken and sent nothing for " + patience.toMillis() + " ms", e);
                }
            } catch (ExecutionException e) {
                throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for S3");
            }
        }
    }

    /** The threads end when they are idle. */
    @Override
    public void close() {
        client.close();
    }
}
