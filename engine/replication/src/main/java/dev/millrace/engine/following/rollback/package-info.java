/**
 * Takes a server that is ahead of its new master back to the divergence point, so that it needs no
 * full sync. {@code Rejoin} finds that point, and {@code Rollback} rebuilds the dataset at it from
 * the server's own AOF.
 */
@NullMarked
package dev.millrace.engine.following.rollback;

import org.jspecify.annotations.NullMarked;
