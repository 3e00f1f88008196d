/**
 * {@code millrace backup}: follows a server as a replica does, and stores its replication stream in
 * a directory or a bucket. {@code ShardBackup} runs the main loop. {@code Resumption} decides where
 * to resume, {@code Pruning} decides what to delete, and a {@code BackupTarget} stores the data.
 * {@code aof.Timeline} reads backups.
 */
@NullMarked
package dev.millrace.tools.backup;

import org.jspecify.annotations.NullMarked;
