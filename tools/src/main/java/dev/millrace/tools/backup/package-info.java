/**
 * {@code millrace backup}: follows a server as a replica does, and stores its replication stream in
 * files that never change once they are finished. {@code ShardBackup} is the loop; reading a backup
 * is the job of {@code aof.Timeline}.
 */
@NullMarked
package dev.millrace.tools.backup;

import org.jspecify.annotations.NullMarked;
