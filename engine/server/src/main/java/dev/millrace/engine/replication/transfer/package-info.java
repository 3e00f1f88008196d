/**
 * Sends base snapshots and AOF segments from disk to replicas, on dedicated threads. Files are sent
 * by sendfile or compressed on the fly.
 */
@NullMarked
package dev.millrace.engine.replication.transfer;

import org.jspecify.annotations.NullMarked;
