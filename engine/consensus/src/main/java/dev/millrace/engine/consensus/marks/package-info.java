/**
 * Marks carry the leader's clock and commit offset to its followers. The clock keeps the next
 * leader from expiring keys early, and the offset lets followers pass on only committed writes.
 */
@NullMarked
package dev.millrace.engine.consensus.marks;

import org.jspecify.annotations.NullMarked;
