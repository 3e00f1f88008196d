/**
 * The replication stream in memory: offsets and ranges, replication IDs and their history, shared
 * blocks and their readers. Handles only bytes and offsets, not Redis commands.
 */
@NullMarked
package dev.millrace.backlog;

import org.jspecify.annotations.NullMarked;
