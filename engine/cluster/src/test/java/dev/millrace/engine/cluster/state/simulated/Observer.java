package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.wire.Packet;

/**
 * A listener for events on simulated nodes. A callback may crash the node at the moment of the
 * event.
 */
interface Observer {
  /** Called when a node has started from its nodes.conf. */
  void started(SimulatedNode who);

  /** Called when a node's volume is replaced. The node loses its persisted votes and epochs. */
  default void restored(SimulatedNode who) {}

  /** Called when a node sends a packet. */
  void sends(SimulatedNode who, SimulatedNode to, Packet packet);

  /** Called when a node's nodes.conf has been persisted. */
  void kept(SimulatedNode who, String file);

  /** Called when a node has acknowledged an operator's command. */
  void obeyed(SimulatedNode who);

  /** Called after a node has processed any event. */
  void happened(SimulatedNode who);
}
