/**
 * Atomic slot migration, based on the source master's replication stream.
 *
 * <p>Start with {@code Stage}. {@code BaseFilter} extracts the migrating keys from the source's
 * RDB. {@code StreamFilter} extracts later writes to those keys from the replication stream. {@code
 * Copies} tracks which local keys still belong to another master.
 */
@NullMarked
package dev.millrace.engine.cluster.migration;

import org.jspecify.annotations.NullMarked;
