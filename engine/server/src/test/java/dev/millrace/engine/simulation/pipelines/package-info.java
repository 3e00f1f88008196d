/**
 * Checks in virtual time that every reply belongs to its request. {@link
 * dev.millrace.engine.simulation.pipelines.SharedConnection}s send commands without waiting, behind
 * every kind of wait, to servers whose commands and background tasks take time.
 *
 * <p>In {@code ServerSimulationTest} commands take almost no time, so no round defers one and no
 * task is owed time. In {@code PipelineSimulationTest} some commands take up to 30 ms, beside a
 * background task. Clients share connections to a master and its replica, as with Lettuce or
 * ioredis: they send without waiting, and check each reply against its own request, by a unique
 * token or a model of their keys.
 *
 * <p>They send reads, writes, scripts, transactions and invalid commands behind every kind of wait:
 * blocking commands, {@code WAIT}, {@code WAITAOF}, {@code CLIENT PAUSE}, a slow disk, an fsync,
 * unread replies and a key that migrates. {@code CommitPipelinesTest} plays the same on a leader
 * and a follower, whose replies wait for commits.
 */
@NullMarked
package dev.millrace.engine.simulation.pipelines;

import org.jspecify.annotations.NullMarked;
