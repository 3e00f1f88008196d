/**
 * A replica's link to its master, over one connection after another: PSYNC, the RDB payload, the
 * replication stream and acknowledgements. This package only transports bytes and never accesses
 * the dataset.
 */
@NullMarked
package dev.millrace.engine.following.link;

import org.jspecify.annotations.NullMarked;
