package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.net.DetachedConnection;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplySink;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.RequestBuffer;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a simulation use the real {@link ReplyGate}, which holds replies back until their writes are
 * committed. Each reply gets its own dummy client.
 */
public final class GatedReplies {
  private static final ReplyPool POOL = new ReplyPool();

  private static final ReplySink DISCARD =
      new ReplySink() {
        @Override
        public void send(
            @Nullable ReplyBuffer first, @Nullable RequestBuffer completes, boolean closeAfter) {
          if (first != null) {
            first.discardChain();
          }
        }

        @Override
        public void released(int bytes) {}
      };

  private record Reply(Client client, Consumer<Boolean> sent) {}

  private final CommitOffset commit = new CommitOffset();
  private final ReplyGate gate =
      new ReplyGate(
          new ReplyOrder(
              () -> PersistenceSettings.WriteBeforeReply.AUTO, () -> 0, () -> true, () -> 0),
          () -> 0,
          commit);
  private final ArrayDeque<Reply> held = new ArrayDeque<>();

  /**
   * Creates a gate that holds each reply until the writes that the reply depends on are committed.
   */
  public GatedReplies(CommitOffset.Source node) {
    commit.enableSynchronous(node);
  }

  /**
   * Sends a reply once all writes up to {@code offset} are committed.
   *
   * @param sent called with true when the reply is sent, or with false if the client gets an error
   *     instead
   */
  public void reply(long offset, Consumer<Boolean> sent) {
    Client client = new Client(0, DetachedConnection.create(), new ReplyWriter(POOL, DISCARD), 0);
    client.sawData(true);
    gate.send(client, null, offset);
    if (client.repliesHeld() == 0) {
      sent.accept(true);
    } else {
      held.add(new Reply(client, sent));
    }
  }

  /**
   * Sends the replies whose writes are now committed. In a real server, the executor does this
   * after each loop iteration.
   *
   * @param end the end offset of the replication stream. A follower uses it in place of the commit
   *     offset that its leader would announce.
   */
  public void release(long end) {
    commit.announce(end);
    gate.release();
    report();
  }

  /** Replaces every held reply with an UNCOMMITTED error. See {@link ReplyGate#failAll}. */
  public void failHeld() {
    gate.failAll("UNCOMMITTED");
    report();
  }

  private void report() {
    while (!held.isEmpty() && held.getFirst().client().repliesHeld() == 0) {
      Reply reply = held.removeFirst();
      reply.sent().accept(!reply.client().isClosing());
    }
  }
}
