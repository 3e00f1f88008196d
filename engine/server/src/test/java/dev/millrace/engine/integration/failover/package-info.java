/**
 * Changes of role: promotions, demotions, the return of a former master, and which replicas may be
 * promoted. The modules of Sentinel, Cluster and consensus test their own elections.
 *
 * <p>Tests {@code engine.promotion}, {@code engine.following} and {@code engine.replication}.
 */
@NullMarked
package dev.millrace.engine.integration.failover;

import org.jspecify.annotations.NullMarked;
