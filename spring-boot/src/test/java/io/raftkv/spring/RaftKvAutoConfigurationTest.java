package io.raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.ServiceClient;
import io.raftkv.client.ClientAccess;
import io.raftkv.config.Secret;
import io.raftkv.kvclient.KvClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;

@Timeout(180)
@ExtendWith(RaftKvExtension.class)
class RaftKvAutoConfigurationTest {
    private final ApplicationContextRunner application =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(RaftKvAutoConfiguration.class));

    /** No bean needs a client then, so nothing connects. */
    private final ApplicationContextRunner withoutShedLock =
            application.withClassLoader(new FilteredClassLoader(LockProvider.class));

    @Test
    void hasDefaultsAndConnectsNoUnusedClient() {
        withoutShedLock
                .withPropertyValues("spring.application.name=billing", "raftkv.coordinators=:1")
                .run(context -> {
                    assertThat(context.getBean(ClientConfig.class))
                            .isEqualTo(
                                    ClientConfig.of(":1").withService("billing").withSessionTimeoutMs(10_000));
                    assertThat(context.getBean(HealthIndicator.class).health().getStatus())
                            .isEqualTo(Status.UNKNOWN);
                });
    }

    @Test
    void eachPropertyOverridesTheFile(@TempDir Path folder) throws IOException {
        Path file =
                Files.writeString(folder.resolve("client.yaml"), "ip: 127.0.0.1:1\nservice: old\npassword-file: old");
        ApplicationContextRunner withFile =
                withoutShedLock.withPropertyValues("raftkv.config=" + file, "spring.application.name=billing");
        withFile.run(context -> assertThat(context.getBean(ClientConfig.class))
                .isEqualTo(ClientConfig.load(file).withSessionTimeoutMs(10_000)));
        ClientAccess access = ClientAccess.NONE
                .withLogin("ada", Secret.of("s3cret"))
                .withTls(Path.of("ca.pem"))
                .withCertificate(Path.of("own.pem"), Path.of("own.key"));
        withFile.withPropertyValues(
                        "raftkv.coordinators[0]=:2",
                        "raftkv.coordinators[1]=:3",
                        "raftkv.service=new",
                        "raftkv.session-timeout=1m",
                        "raftkv.request-timeout=500",
                        "raftkv.user=ada",
                        "raftkv.password=s3cret",
                        "raftkv.tls=true",
                        "raftkv.tls-ca=ca.pem",
                        "raftkv.tls-cert=own.pem",
                        "raftkv.tls-key=own.key")
                .run(context -> {
                    assertThat(context.getBean(ClientConfig.class))
                            .isEqualTo(ClientConfig.of(":2,:3")
                                    .withService("new")
                                    .withSessionTimeoutMs(60_000)
                                    .withRequestTimeoutMs(500)
                                    .withAccess(access));
                    assertThat(context.getBean(RaftKvProperties.class))
                            .asString()
                            .doesNotContain("s3cret");
                });
    }

    @Test
    void theVariablesHaveTheOrderOfAllClientsAndKeepTheDefaults(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("client.yaml"), "ip: 127.0.0.1:1");
        Map<String, Object> variables = Map.of("RAFTKV_CONFIG", file.toString(), "RAFTKV_COORDINATORS", ":2");
        withoutShedLock
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .replace(
                                "systemEnvironment",
                                new SystemEnvironmentPropertySource("systemEnvironment", variables)))
                .withPropertyValues("spring.application.name=billing")
                .run(context -> assertThat(context.getBean(ClientConfig.class))
                        .isEqualTo(
                                ClientConfig.load(file).withService("billing").withSessionTimeoutMs(10_000)));
    }

    @Test
    void anErrorNamesItsProperty() {
        withoutShedLock
                .withPropertyValues("raftkv.coordinators=:1", "raftkv.session-timeout=1h")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("raftkv.session-timeout"));
        withoutShedLock
                .withPropertyValues("raftkv.coordinators=:1", "spring.application.name=Billing Service")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("raftkv.service"));
        application
                .withPropertyValues("raftkv.coordinators=:1")
                .withClassLoader(new FilteredClassLoader("io.netty.channel.IoHandler"))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("netty.version"));
    }

    @Test
    void theApplicationCanReplaceOrTurnOffEachBean() {
        ClientConfig own = ClientConfig.of(":1");
        application
                .withBean(ClientConfig.class, () -> own)
                .withBean(LockProvider.class, () -> config -> Optional.empty())
                .withPropertyValues("management.health.defaults.enabled=false")
                .run(context -> {
                    assertThat(context)
                            .doesNotHaveBean(RaftKvLockProvider.class)
                            .doesNotHaveBean(HealthIndicator.class);
                    assertThat(context.getBean(ClientConfig.class)).isSameAs(own);
                });
    }

    @Test
    @Tag("full")
    void theHealthFollowsTheCoordinatorAndTheServers(TestingCluster cluster) {
        application
                .withPropertyValues(
                        "raftkv.coordinators=" + cluster.coordinator().addresses(), "raftkv.session-timeout=10m")
                .run(context -> {
                    HealthIndicator indicator = context.getBean(HealthIndicator.class);
                    assertThat(awaitStatus(indicator, Status.UP).getDetails()).containsOnlyKeys("raftkvServiceClient");
                    context.getBean(KvClient.class).put("greeting", "hello");
                    assertThat(awaitStatus(indicator, Status.UP).getDetails()).containsEntry("raftkvKvClient", "ok");

                    ServiceClient service = context.getBean(ServiceClient.class);
                    cluster.coordinator().cutOff(service); // Its session stays active, so only a request shows that.
                    cluster.stopLeaderOf("greeting");
                    Health down = indicator.health();
                    assertThat(down.getStatus()).isEqualTo(Status.DOWN);
                    assertThat(down.getDetails()).hasSize(2).doesNotContainValue("ok");

                    cluster.coordinator().reconnect(service);
                    cluster.startStopped();
                    awaitStatus(indicator, Status.UP);
                });
    }

    private static Health awaitStatus(HealthIndicator indicator, Status status) {
        return await().until(indicator::health, health -> health.getStatus().equals(status));
    }

    @Test
    void springBoot3GetsItsOwnIndicator() {
        application
                .withClassLoader(new FilteredClassLoader(LockProvider.class, HealthIndicator.class))
                .run(context -> assertThat(
                                context.getBean(org.springframework.boot.actuate.health.HealthIndicator.class)
                                        .health()
                                        .getStatus())
                        .hasToString("UNKNOWN"));
    }
}
