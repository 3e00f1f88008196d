/**
 * Whether this server is a master or a replica ({@code Role}), and handing that role over. {@code
 * Failover} pauses writes until a replica has acknowledged everything, then swaps roles with that
 * replica by PSYNC FAILOVER. {@code PromotedStandby} keeps Sentinels from undoing an operator's
 * promotion.
 */
@NullMarked
package dev.millrace.engine.replication.role;

import org.jspecify.annotations.NullMarked;
