/**
 * What refuses a command before it runs (the role, a failing disk, too few replicas, {@code
 * maxmemory}, a full Java heap), and what evicts keys and clients. Begin with {@code Limits}, the
 * entry.
 */
@NullMarked
package dev.millrace.engine.limits;

import org.jspecify.annotations.NullMarked;
