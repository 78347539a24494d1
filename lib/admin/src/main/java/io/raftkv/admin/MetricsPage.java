package io.raftkv.admin;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replies with metrics in the text format of Prometheus: those of a program, and the usual ones of a Java process.
 *
 * <p>Threads: any. The first text takes some hundred milliseconds, because it loads many classes.
 */
public final class MetricsPage implements Page {
    private final Consumer<Metrics> source;
    private final PrometheusTextFormatWriter writer = PrometheusTextFormatWriter.create();
    private @Nullable PrometheusRegistry jvm;

    /** @param source adds the metrics of the program for each request. It reads counters that exist already */
    public MetricsPage(Consumer<Metrics> source) {
        this.source = source;
    }

    @Override
    public void get(PageRequest request, PageReply reply) {
        reply.send(200, writer.getContentType(), text());
    }

    /** Returns the present metrics. */
    public synchronized byte[] text() {
        PrometheusRegistry process = jvm;
        if (process == null) {
            process = processMetrics();
            jvm = process;
        }
        Metrics metrics = new Metrics();
        source.accept(metrics);
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try {
            writer.write(text, metrics.snapshots());
            writer.write(text, process.scrape());
        } catch (IOException e) {
            throw new UncheckedIOException("an array in memory cannot fail", e);
        }
        return text.toByteArray();
    }

    /** Omits metrics of the library that have no use here. The first call for them takes more than a second. */
    private static PrometheusRegistry processMetrics() {
        PrometheusRegistry registry = new PrometheusRegistry();
        ProcessMetrics.builder().register(registry);
        JvmMemoryMetrics.builder().register(registry);
        JvmBufferPoolMetrics.builder().register(registry);
        JvmGarbageCollectorMetrics.builder().register(registry);
        JvmThreadsMetrics.builder().register(registry);
        return registry;
    }
}
