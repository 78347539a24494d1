package io.raftkv.overview.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.raftkv.admin.Page;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class DashboardRightsTest {
    /** Notes the rights that each page needs. */
    private static final class Notes implements Dashboard.Guard {
        final Map<Page, Set<String>> rights = new HashMap<>();

        @Override
        public Page guard(String command, Page page) {
            Page guarded = (request, reply) -> page.get(request, reply);
            Set<String> commands = new TreeSet<>(rights.getOrDefault(page, Set.of()));
            commands.add(command);
            rights.put(guarded, commands);
            return guarded;
        }

        @Override
        public Page guardAll(Page page) {
            return guard("all", page);
        }
    }

    @Test
    void aPageNeedsTheRightsToAllCommandsWhoseRepliesItShows() {
        EventLoopGroup loops = SocketIo.newLoops(1, Thread::new);
        Notes notes = new Notes();
        try (Dashboard dashboard = new Dashboard(() -> "127.0.0.1:1", loops, RespClient.Options.DEFAULT)) {
            Map<String, Page> pages = dashboard.pages(notes, true);
            assertThat(notes.rights.get(pages.get("/dashboard/slots")))
                    .containsExactly("rkv.bigkeys", "rkv.hotkeys", "slowlog|get");
            assertThat(notes.rights.get(pages.get("/dashboard/service")))
                    .containsExactly("alive", "lock.list", "slot.list");
            assertThat(notes.rights.get(pages.get("/dashboard/command"))).containsExactly("all");
            assertThat(dashboard.pages(notes, false)).doesNotContainKey("/dashboard/command");
        } finally {
            loops.shutdownGracefully();
        }
    }
}
