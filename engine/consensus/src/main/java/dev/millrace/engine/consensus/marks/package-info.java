/**
 * Sends the leader's clock and commit offset to its followers, in heartbeats called marks. The
 * clock keeps the next leader from expiring keys early. The offset lets followers forward only
 * committed writes.
 */
@NullMarked
package dev.millrace.engine.consensus.marks;

import org.jspecify.annotations.NullMarked;
