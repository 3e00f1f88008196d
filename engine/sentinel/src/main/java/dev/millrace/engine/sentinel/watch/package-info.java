/**
 * The Sentinel state machine. Time, connections, files and scripts are injected ({@link
 * dev.millrace.engine.sentinel.watch.World}), so that unit tests need no server.
 *
 * <p>Start with {@code Sentinel} (wiring) and {@code Rounds} (periodic work).
 *
 * <ul>
 *   <li>Monitored instances: {@code Roster} has each {@code Master} with its {@code Replica}s and
 *       {@code Peer}s (other Sentinels); each is an {@code Instance} with a {@code Link}.
 *   <li>Communication: {@code Contact} connects and {@code InstancePoller} polls; {@code Reports}
 *       processes INFO, and {@code Hellos} the hello messages.
 *   <li>Server identity: {@code Recognition}, based on the master's {@code Lineage}.
 *   <li>Failure detection: {@code DownDetector}, {@code Inquiry} (queries peers), {@code LostData},
 *       {@code TwoMasters}.
 *   <li>Failover: {@code Failovers} runs {@code Candidacy} with {@code Votes}, then {@code
 *       Promotion}, {@code ReplicaReconfiguration} and {@code MasterSwitch}. {@code
 *       TargetedFailovers} starts one to a named replica.
 *   <li>User interface: {@code SentinelQueries}, {@code Changes}, {@code Events}, {@code Scripts}
 *       and the configuration.
 * </ul>
 *
 * <p>Votes and epochs must never be reused, so {@code StateFileWriter} saves them before they are
 * sent.
 */
@NullMarked
package dev.millrace.engine.sentinel.watch;

import org.jspecify.annotations.NullMarked;
