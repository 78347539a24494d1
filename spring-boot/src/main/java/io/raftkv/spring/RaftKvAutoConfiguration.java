package io.raftkv.spring;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.ServiceClient;
import io.raftkv.kvclient.KvClient;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;
import org.springframework.util.ClassUtils;

/**
 * Gives an application the beans {@link ClientConfig}, {@link ServiceClient} and {@link KvClient}. With ShedLock it adds a {@link
 * RaftKvLockProvider}, and with the actuator the health indicator {@code raftkv}. A bean of the application replaces each of them.
 *
 * <p>A client connects only if another bean needs it. So an application that uses only the coordinator needs no KV servers.
 *
 * <p>Threads: the one that starts the application.
 */
@AutoConfiguration
@EnableConfigurationProperties(RaftKvProperties.class)
public final class RaftKvAutoConfiguration {
    private static final String HEALTH_IS_ENABLED =
            "${management.health.raftkv.enabled:${management.health.defaults.enabled:true}}";

    RaftKvAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    ClientConfig raftkvClientConfig(RaftKvProperties properties, Environment environment) {
        return properties.toClientConfig(environment);
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean
    ServiceClient raftkvServiceClient(ClientConfig config, ResourceLoader classes) {
        checkNetty(classes);
        return ServiceClient.connect(config);
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean
    KvClient raftkvKvClient(ClientConfig config, ResourceLoader classes) {
        checkNetty(classes);
        return KvClient.connect(config);
    }

    private static void checkNetty(ResourceLoader classes) {
        if (!ClassUtils.isPresent("io.netty.channel.IoHandler", classes.getClassLoader())) {
            throw new IllegalStateException(
                    "RaftKV needs Netty 4.2, and the application has an older one, as Spring Boot 3 chooses it;"
                            + " set the property netty.version of your build to 4.2.22.Final or later");
        }
    }

    @Bean
    WorkLifecycle raftkvElections(ConfigurableApplicationContext context) {
        WorkLifecycle elections =
                new WorkLifecycle(context.getBeanFactory(), ServiceClient::elections, SmartLifecycle.DEFAULT_PHASE);
        // Beans of the application share the first phase, and executors refuse tasks from this event on.
        context.addApplicationListener(event -> {
            if (event instanceof ContextClosedEvent && event.getSource().equals(context)) {
                elections.pause();
            }
        });
        return elections;
    }

    /** Jobs end together with Spring's schedulers. That is after the web server, whose last requests may still take locks. */
    @Bean
    WorkLifecycle raftkvJobs(ConfigurableListableBeanFactory beans) {
        return new WorkLifecycle(beans, ServiceClient::jobs, ExecutorConfigurationSupport.DEFAULT_PHASE);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(LockProvider.class)
    static final class ShedLock {
        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        RaftKvLockProvider raftkvLockProvider(ServiceClient service) {
            return new RaftKvLockProvider(service);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    @ConditionalOnExpression(HEALTH_IS_ENABLED)
    static final class Boot4Health {
        @Bean
        @ConditionalOnMissingBean(name = "raftkvHealthIndicator")
        HealthIndicator raftkvHealthIndicator(ConfigurableListableBeanFactory beans) {
            return () -> {
                HealthReport report = HealthReport.ask(beans);
                return Health.status(report.status())
                        .withDetails(report.details())
                        .build();
            };
        }
    }

    /** Spring Boot 3 has the same types in another package. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
    @ConditionalOnMissingClass("org.springframework.boot.health.contributor.HealthIndicator")
    @ConditionalOnExpression(HEALTH_IS_ENABLED)
    static final class Boot3Health {
        @Bean
        @ConditionalOnMissingBean(name = "raftkvHealthIndicator")
        org.springframework.boot.actuate.health.HealthIndicator raftkvHealthIndicator(
                ConfigurableListableBeanFactory beans) {
            return () -> {
                HealthReport report = HealthReport.ask(beans);
                return org.springframework.boot.actuate.health.Health.status(report.status())
                        .withDetails(report.details())
                        .build();
            };
        }
    }
}
