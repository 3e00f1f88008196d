package dev.millrace.engine.cluster;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.function.Supplier;

/**
 * With voters, makes a reply about a moving slot wait for the commit, as the reply to a read does.
 * An early ASK, for example, would send a client to the target for a key that the source's next
 * leader still has.
 *
 * <p>Owned by: executor thread.
 */
final class CommittedReplies {
  private final Supplier<CommitOffset> commit;

  CommittedReplies(Supplier<CommitOffset> commit) {
    this.commit = commit;
  }

  /** On a leader, holds the client's reply until all that this node has written is committed. */
  void hold(Client client) {
    if (commit.get().isLeader()) {
      client.unsent().sawData(true);
    }
  }

  /** Whether this node has voters and does not lead, so that it cannot tell where a key is. */
  boolean areImpossible() {
    return commit.get().isSynchronous() && !commit.get().isLeader();
  }
}
