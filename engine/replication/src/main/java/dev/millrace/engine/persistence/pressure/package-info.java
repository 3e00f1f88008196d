/**
 * Waiting for the disk. {@code DiskWaits} joins the parts for clients: {@code DiskPressure} makes
 * writers wait, {@code JournalHandOff} wakes the journal for replies that wait, {@code
 * ReplyDeadline} bounds that wait, and {@code DiskWatch} reports a slow disk. {@code
 * CatchUpPressure} makes a replica that catches up wait.
 */
@NullMarked
package dev.millrace.engine.persistence.pressure;

import org.jspecify.annotations.NullMarked;
