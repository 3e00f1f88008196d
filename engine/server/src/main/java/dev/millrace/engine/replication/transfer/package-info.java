/**
 * Sends bases and segments from disk to a replica, by sendfile or compressed, on threads of their
 * own.
 */
@NullMarked
package dev.millrace.engine.replication.transfer;

import org.jspecify.annotations.NullMarked;
