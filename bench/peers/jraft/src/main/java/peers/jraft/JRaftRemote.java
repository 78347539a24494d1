package peers.jraft;

import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.RouteTable;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import java.io.Serializable;
import java.nio.file.Path;
import peers.Cluster;

/**
 * The servers of {@link JRaft}, and a client as its manual describes it: a {@code RouteTable}, the RPC client, and a request class of
 * the program. A repeated request would be executed twice.
 */
public final class JRaftRemote implements Cluster {
    private static final String GROUP = "group-0";
    private static final int TIMEOUT_MS = 5000;

    private final JRaft servers = new JRaft();
    private final CliClientServiceImpl client = new CliClientServiceImpl();
    private final RouteTable routes = RouteTable.getInstance();

    /** The serializer of the RPC client cannot write records. */
    public static final class Request implements Serializable {
        private static final long serialVersionUID = 1L;

        private byte[] entry;
    }

    @Override
    public void start(Path folder, int groups) throws Exception {
        servers.serve(new RpcProcessor<Request>() {
            @Override
            public void handleRequest(RpcContext context, Request request) {
                servers.propose(0, request.entry, context::sendResponse);
            }

            @Override
            public String interest() {
                return Request.class.getName();
            }
        });
        servers.start(folder, 1);
        client.init(new CliOptions());
        routes.updateConfiguration(GROUP, JRaftUtils.getConfiguration("127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"));
        Status found = routes.refreshLeader(client, GROUP, TIMEOUT_MS);
        if (!found.isOk()) {
            throw new IllegalStateException("the client has found no leader: " + found);
        }
    }

    @Override
    public void propose(int group, byte[] entry, Outcome outcome) {
        Request request = new Request();
        request.entry = entry;
        try {
            client.getRpcClient()
                    .invokeAsync(
                            routes.selectLeader(GROUP).getEndpoint(),
                            request,
                            (applied, failure) -> outcome.done(Boolean.TRUE.equals(applied)),
                            TIMEOUT_MS);
        } catch (InterruptedException | RemotingException e) {
            outcome.done(false);
        }
    }

    @Override
    public void close() {
        client.shutdown();
        servers.close();
    }
}
