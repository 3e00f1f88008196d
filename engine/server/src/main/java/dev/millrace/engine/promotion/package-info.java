/**
 * The one rule for promoting a replica, {@link dev.millrace.engine.promotion.PromotionRule}.
 * Sentinel, Cluster, FAILOVER and the voters report facts, and act on its answer.
 */
@NullMarked
package dev.millrace.engine.promotion;

import org.jspecify.annotations.NullMarked;
