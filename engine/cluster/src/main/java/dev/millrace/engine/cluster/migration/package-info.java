/**
 * Slots that move from one master to another as a whole, by the source's replication stream.
 *
 * <p>Begin with {@code Stage}. {@code BaseFilter} takes the keys of the slots from the source's
 * RDB, and {@code StreamFilter} their commands from the stream after it. {@code Copies} knows which
 * keys here are still only copies.
 */
@NullMarked
package dev.millrace.engine.cluster.migration;

import org.jspecify.annotations.NullMarked;
