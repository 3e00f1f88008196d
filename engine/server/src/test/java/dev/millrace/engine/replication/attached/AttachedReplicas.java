package dev.millrace.engine.replication.attached;

import dev.millrace.engine.command.Client;

/**
 * A fixture that creates replicas without connections, for testing code that inspects replica
 * state.
 */
public final class AttachedReplicas {
  public final Replicas all = new Replicas();

  /** Attaches a replica that has acknowledged {@code offset}. */
  public void attach(Client client, long offset) {
    Replica replica = all.of(client);
    replica.enter(Replica.State.ONLINE);
    all.attach(replica);
    acknowledge(client, offset);
  }

  /** Advances the acknowledged offset of the replica connected as {@code client}. */
  public void acknowledge(Client client, long offset) {
    all.of(client).acknowledged(offset, -1, 0);
  }
}
