package io.raftkv.kvserver.migration;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Ticker;
import io.raftkv.raft.sim.world.SimLoop;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.TimeUnit;

/** Implements large interfaces, of which a simulation needs few methods. */
final class Proxies {
    private Proxies() {}

    /** Returns an object that is equal only to itself. */
    static <T> T of(Class<T> type, InvocationHandler handler) {
        InvocationHandler withIdentity = (self, method, args) -> switch (method.getName()) {
            case "hashCode" -> System.identityHashCode(self);
            case "equals" -> self == args[0];
            case "toString" -> type.getSimpleName();
            default -> handler.invoke(self, method, args);
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, withIdentity));
    }

    /** Returns a loop of Netty with tasks and timers on virtual time. It has no sockets. */
    static EventLoop netty(SimLoop loop) {
        Ticker clock =
                of(Ticker.class, (self, method, args) -> method.getName().equals("nanoTime") ? loop.nowNanos() : 0L);
        return of(EventLoop.class, (self, method, args) -> switch (method.getName()) {
            case "ticker" -> clock;
            case "inEventLoop" -> loop.inLoop();
            case "isShuttingDown" -> false;
            case "execute" -> {
                loop.execute((Runnable) args[0]);
                yield null;
            }
            case "schedule" -> timer(loop.schedule(((TimeUnit) args[2]).toNanos((long) args[1]), (Runnable) args[0]));
            default -> throw loop.world.failure("the simulated loop has no " + method);
        });
    }

    private static Object timer(io.raftkv.raft.EventLoop.Scheduled timer) {
        return of(io.netty.util.concurrent.ScheduledFuture.class, (self, method, args) -> {
            if (method.getName().equals("cancel")) {
                timer.cancel();
                return true;
            }
            return self; // A listener would only learn that the loop has ended.
        });
    }
}
