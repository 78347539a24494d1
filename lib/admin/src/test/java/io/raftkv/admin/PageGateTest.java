package io.raftkv.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.access.User;
import io.raftkv.access.Users;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.UserLines;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads an endless page as a user whose rights change. */
@Timeout(180)
class PageGateTest {
    private static final String EVENT = "data: 1\n\n";

    private final Users users = new Users();

    private void setRules(String... rules) {
        users.replaceAll(new UserLines(
                users.version() + 1,
                Map.of("u", User.named("u").with(List.of(rules)).line())));
    }

    private static HttpURLConnection open(AdminServer server) throws Exception {
        HttpURLConnection page = (HttpURLConnection) URI.create("http://127.0.0.1:" + server.port() + "/events")
                .toURL()
                .openConnection();
        String login = Base64.getEncoder().encodeToString("u:secret".getBytes(StandardCharsets.UTF_8));
        page.setRequestProperty("Authorization", "Basic " + login);
        return page;
    }

    @Test
    void eventsEndWithTheRightToThem() throws Exception {
        Page events = new PageGate(users, true).guard(KvCommands.get("rkv.status"), (request, reply) -> reply.stream()
                .send("1"));
        try (AdminServer server = AdminServer.start("127.0.0.1", 0, Map.of("/events", events))) {
            for (List<String> change :
                    List.of(List.of("on", ">secret"), List.of("on", ">new", "+@all"), List.of("off"))) {
                setRules("on", ">secret", "+rkv.status");
                try (InputStream stream = open(server).getInputStream()) {
                    assertThat(stream.readNBytes(EVENT.length())).asString().isEqualTo(EVENT);
                    setRules("on", ">secret", ">other", "+rkv.status");
                    setRules(change.toArray(String[]::new));
                    assertThat(isAtEnd(stream)).as(change.toString()).isTrue();
                }
            }
            assertThat(open(server).getResponseCode()).isEqualTo(401);
        }
    }

    private int status(@Nullable String user, boolean isLocal) {
        AtomicInteger status = new AtomicInteger();
        Page page = new PageGate(users, true)
                .guard(KvCommands.get("rkv.status"), (request, reply) -> reply.send(200, PageReply.TEXT, ""));
        Sender sender = new Sender(isLocal, user, "secret".getBytes(StandardCharsets.UTF_8));
        page.get(new PageRequest("/", Map.of(), false, sender), new PageReply() {
            @Override
            public void send(int sent, String type, byte[] body) {
                status.set(sent);
            }

            @Override
            public EventStream stream() {
                throw new UnsupportedOperationException();
            }
        });
        return status.get();
    }

    /** A page of another site can send a name and any password, too. */
    @Test
    void namingAUserWithoutPasswordOpensNothingToOthers() {
        assertThat(status(null, true)).isEqualTo(200);
        assertThat(status("default", true)).isEqualTo(200);
        assertThat(status(null, false)).isEqualTo(401);
        assertThat(status("default", false)).isEqualTo(401);
        setRules("on", "nopass", "+rkv.status");
        assertThat(status("u", false)).isEqualTo(401);
        setRules("on", ">secret", "+rkv.status");
        assertThat(status("u", false)).isEqualTo(200);
    }

    private static boolean isAtEnd(InputStream stream) {
        try {
            return stream.read() < 0;
        } catch (IOException closedWithinTheReply) {
            return true;
        }
    }
}
