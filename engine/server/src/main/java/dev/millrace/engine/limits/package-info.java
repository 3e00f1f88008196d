/**
 * Rejects commands before they run (because of the role, a failing disk, too few replicas, {@code
 * maxmemory} or a full Java heap), and evicts keys and clients. The entry point is {@code Limits}.
 */
@NullMarked
package dev.millrace.engine.limits;

import org.jspecify.annotations.NullMarked;
