/**
 * Atomic slot migration, based on the source's replication stream.
 *
 * <p>Start with {@code Stage}. {@code BaseFilter} extracts the slots' keys from the source's RDB,
 * and {@code StreamFilter} their commands from the stream after it. {@code Copies} tracks which
 * local keys still belong to another master.
 */
@NullMarked
package dev.millrace.engine.cluster.migration;

import org.jspecify.annotations.NullMarked;
