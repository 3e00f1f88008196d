package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.wire.Packet;

/**
 * A listener for events on simulated nodes. A callback may crash the node at the moment of the
 * event.
 */
interface Observer {
  /** Called when a node has started from its nodes.conf. */
  void onStarted(SimulatedNode node);

  /** Called when a node's volume is replaced. The node loses its persisted votes and epochs. */
  default void onRestored(SimulatedNode node) {}

  /** Called when a node sends a packet. */
  void onSend(SimulatedNode node, SimulatedNode to, Packet packet);

  /** Called when a node's nodes.conf has been persisted. */
  void onPersisted(SimulatedNode node, String file);

  /** Called when a node has acknowledged an operator's command. */
  void onCommandAcknowledged(SimulatedNode node);

  /** Called after a node has processed any event. */
  void afterEvent(SimulatedNode node);
}
