/**
 * The commands that read an AOF or a backup without a server: {@code aof}, {@code history} and
 * {@code restore}. They read from a {@code Location}, which is a directory or a bucket. Each shard
 * has a {@code Timeline} there: a list of {@code Branch}es, each of which is one unbroken
 * replication history.
 */
@NullMarked
package dev.millrace.tools.aof;

import org.jspecify.annotations.NullMarked;
