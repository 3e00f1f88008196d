/**
 * Reads an AOF or a backup without a server, for the commands in {@code inspection}, {@code
 * analysis} and {@code restore}.
 *
 * <p>They read from a {@code Location}, which is a directory or a bucket. A location holds one
 * {@code Timeline} per shard. A timeline is a list of {@code Branch}es, and a branch is one
 * unbroken replication history.
 */
@NullMarked
package dev.millrace.tools.aof;

import org.jspecify.annotations.NullMarked;
