/**
 * Leads a real Redis and a cluster of nodes through the same life, and compares what their users see.
 *
 * <p>A seed picks a {@code RedisConf} and the steps of a {@code Life}. After each step, the {@code Comparison} reads each {@code Fact} from both
 * sides. A difference passes only if a node has named it during that step.
 */
package io.raftkv.system.life;
