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
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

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
    ServiceClient raftkvServiceClient(ClientConfig config) {
        return ServiceClient.connect(config);
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean
    KvClient raftkvKvClient(ClientConfig config) {
        return KvClient.connect(config);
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
