/**
 * Sends the leader's clock and commit offset to its followers, in heartbeats called marks. A
 * follower needs the clock so that it does not expire keys early if it becomes the leader. It needs
 * the commit offset so that it forwards only committed writes.
 */
@NullMarked
package dev.millrace.engine.consensus.marks;

import org.jspecify.annotations.NullMarked;
