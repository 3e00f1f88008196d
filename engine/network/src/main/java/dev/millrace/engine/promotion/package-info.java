/**
 * The one rule for promoting a replica, {@link dev.millrace.engine.promotion.PromotionRule}.
 * Sentinel, Cluster, FAILOVER and the voters report facts, and act on its answer. In the same way,
 * {@link dev.millrace.engine.promotion.LostDataRule} says whether a master has lost data.
 */
@NullMarked
package dev.millrace.engine.promotion;

import org.jspecify.annotations.NullMarked;
