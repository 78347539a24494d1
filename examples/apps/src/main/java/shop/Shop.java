package shop;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Profile;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A web shop with a cart in the session, prices in a cache, and locks for its jobs. Nothing in it names RaftKV. */
@SpringBootApplication
@EnableCaching
public class Shop {

    public static void main(String[] args) {
        SpringApplication.run(Shop.class, args);
    }

    @Bean
    LockProvider lockProvider(RedisConnectionFactory connections) {
        return new RedisLockProvider.Builder(connections).safeUpdate(true).build();
    }

    /** By default, the cache writes and clears in the background, and loses what fails. */
    @Bean
    @Profile("!defaults")
    RedisCacheManagerBuilderCustomizer cacheWritesBeforeItReturns(RedisConnectionFactory connections) {
        return cache -> cache.cacheWriter(
                RedisCacheWriter.create(connections, RedisCacheWriter.RedisCacheWriterConfigurer::immediateWrites));
    }

    @RestController
    static class Carts {
        private static final String CART = "cart";

        @GetMapping("/cart")
        List<String> show(HttpSession session) {
            return session.getAttribute(CART) instanceof ArrayList<?> items
                    ? items.stream().map(String.class::cast).toList()
                    : List.of();
        }

        /** Adds an item that is not in the cart yet, so a browser can repeat a request without a reply. */
        @PostMapping("/cart/{item}")
        List<String> add(@PathVariable String item, HttpSession session) {
            List<String> items = new ArrayList<>(show(session));
            if (!items.contains(item)) {
                items.add(item);
            }
            session.setAttribute(CART, items);
            return items;
        }

        /** Gives the session a new id, as every login should. */
        @PostMapping("/login")
        void login(HttpServletRequest request) {
            request.changeSessionId();
        }

        @PostMapping("/idle/{seconds}")
        void expireAfter(@PathVariable int seconds, HttpSession session) {
            session.setMaxInactiveInterval(seconds);
        }
    }

    @RestController
    static class Prices {
        private final PriceList list;

        Prices(PriceList list) {
            this.list = list;
        }

        @GetMapping("/price/{item}")
        int show(@PathVariable int item) {
            return list.price(item);
        }

        @DeleteMapping("/prices")
        void forget() {
            list.forget();
        }
    }

    @RestController
    static class Pages {
        /** Returns 36 kB, which are new unless they come from the cache. */
        @GetMapping("/page/{number}")
        @Cacheable("pages")
        public String show(@PathVariable int number) {
            return UUID.randomUUID().toString().repeat(1_000);
        }

        @DeleteMapping("/pages")
        @CacheEvict(cacheNames = "pages", allEntries = true)
        public void forget() {}
    }

    /** Stands for a slow source of prices. */
    @Service
    static class PriceList {
        private final AtomicInteger lookups = new AtomicInteger();

        public int lookups() {
            return lookups.get();
        }

        @Cacheable("prices")
        public int price(int item) {
            lookups.incrementAndGet();
            return item * 100 + 99;
        }

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public void forget() {}
    }
}
