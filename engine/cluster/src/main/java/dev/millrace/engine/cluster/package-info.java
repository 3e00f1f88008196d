/**
 * Redis Cluster: makes the server a node of one.
 *
 * <p>Begin with the package {@code state}, which makes all decisions. {@code Bus} has the sockets,
 * on virtual threads, but everything is decided on the executor, so the owner of a slot never
 * changes while a command runs. {@code Redirects} checks before each command that its keys are
 * here; the hash of a key carries its slot, so for one key that is one table lookup.
 */
@NullMarked
package dev.millrace.engine.cluster;

import org.jspecify.annotations.NullMarked;
