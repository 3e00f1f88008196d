/**
 * The replicas that are not connected. {@code AbsentReplicas} tracks their positions, each with its
 * {@code Grace} period and its {@code Outlook}, and {@code ReplicasOnDisk} persists them across
 * restarts.
 *
 * <p>Millrace replicas get the positions as a {@code ReplicaList}, and hold them as {@code
 * InheritedReplicas} until a promotion. {@code Coverage} says whether such a replica could then
 * serve them.
 */
@NullMarked
package dev.millrace.engine.replication.absent;

import org.jspecify.annotations.NullMarked;
