/**
 * The directories and small files around the AOF. {@code LogDirectories} locks a directory, {@code
 * PreviousLog} and {@code OldLogs} dispose of an AOF that is replaced, and {@code DiskUse} decides
 * whether replication may use the disk at all. A {@code LineFile} keeps one line of state across
 * restarts.
 */
@NullMarked
package dev.millrace.engine.persistence.files;

import org.jspecify.annotations.NullMarked;
