/**
 * What a start finds on disk, and how it is loaded. Begin with {@code Startup}, the entry.
 *
 * <p>A start takes the newest base and the segments after it, checked against the ledger. The
 * server then listens, and the executor loads them while it answers clients with -LOADING ({@code
 * StartLoading}). A torn tail is truncated at the last whole command or transaction and reported.
 * So is an end that was fsynced and that the volume has lost, unless {@code aof-load-truncated} is
 * no. Corruption anywhere else stops the start, with the segment, the offset and the command that
 * repairs it.
 *
 * <p>A master continues under a new replication ID however it stopped, because another copy of its
 * AOF may continue elsewhere. Up to 64 earlier IDs stay valid up to where each was left, so a
 * replica that was away during several restarts still resumes (L5). A replica keeps the ID it
 * followed.
 *
 * <p>The AOF of a redis-server is replayed and becomes our first base ({@code RedisLogImport}). If
 * the configuration does not mention {@code appendonly} and the RDB file is newer than the AOF, the
 * RDB file is loaded and the AOF renamed ({@code LeftoverLog}).
 */
@NullMarked
package dev.millrace.engine.startup;

import org.jspecify.annotations.NullMarked;
