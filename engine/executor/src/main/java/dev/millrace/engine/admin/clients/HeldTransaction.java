package dev.millrace.engine.admin.clients;

import dev.millrace.engine.command.Blocker;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays the EXEC reply of a transaction in which some commands wait for a background thread
 * ({@link Waiting}). For example, Sentinel sends CONFIG REWRITE inside MULTI. The transaction
 * itself runs without pausing. Once all background results are ready, they are inserted into the
 * EXEC reply at their positions.
 *
 * <p>Owned by: executor thread.
 */
final class HeldTransaction implements Blocker {
  /** A placeholder for a deferred reply, with its byte position in the output. */
  private static final class Gap {
    private final Waiting waiting;
    private final long position;
    private @Nullable Consumer<Client> reply;

    Gap(Waiting waiting, long position) {
      this.waiting = waiting;
      this.position = position;
    }
  }

  private final Clients clients;
  private final Client client;
  private final List<Gap> gaps = new ArrayList<>();
  private final List<Runnable> afterExec = new ArrayList<>();
  private boolean executed;
  private int pendingReplies;

  // The client's output buffers, held here to delay the EXEC reply until copyUpTo() copies them
  // back. "copied" counts all bytes copied back so far. "copiedFromFirst" counts only the bytes
  // from the first buffer that is still held.
  private @Nullable ReplyBuffer held;
  private long copied;
  private int copiedFromFirst;

  private HeldTransaction(Clients clients, Client client) {
    this.clients = clients;
    this.client = client;
  }

  /**
   * Returns the HeldTransaction for the client's running EXEC. The first call creates it and blocks
   * the client.
   */
  static HeldTransaction of(Clients clients, Client client) {
    if (client.blocker() instanceof HeldTransaction transaction) {
      return transaction;
    }
    HeldTransaction transaction = new HeldTransaction(clients, client);
    clients.block(client, transaction, 0);
    return transaction;
  }

  /** Defers the reply of the current command. */
  void add(Waiting waiting) {
    gaps.add(new Gap(waiting, client.reply().bytesPending()));
    pendingReplies++;
  }

  /** Schedules work to run after the transaction has executed. */
  void afterExec(Runnable work) {
    afterExec.add(work);
  }

  /**
   * Called when one command of the transaction has finished its background work. Stores its reply.
   * If no other command is still waiting, sends the whole EXEC reply.
   */
  void complete(Waiting waiting, Consumer<Client> reply) {
    for (Gap gap : gaps) {
      if (gap.waiting == waiting) {
        gap.reply = reply;
        pendingReplies--;
      }
    }
    endIfComplete();
  }

  @Override
  public void executed(long replyStart) {
    // Only the EXEC reply has to wait. Take all pending output from the client, and then copy back
    // the replies that precede the EXEC reply. Those replies are sent as usual, at the end of this
    // executor loop iteration.
    held = client.reply().take();
    outstanding(held == null ? 0 : held.chainMemoryBytes());
    copyUpTo(replyStart);
    afterExec.forEach(Runnable::run);
    executed = true;
    endIfComplete();
  }

  private void endIfComplete() {
    if (!executed || pendingReplies > 0) {
      return;
    }
    long mark = client.reply().bytesPending();
    for (Gap gap : gaps) {
      copyUpTo(gap.position);
      Objects.requireNonNull(gap.reply).accept(client);
    }
    copyUpTo(Long.MAX_VALUE);
    clients.unblock(client, mark);
  }

  /**
   * Copies reply bytes from {@link #held} back to the client's output, up to the given byte
   * position. Releases each buffer after copying all of it.
   */
  private void copyUpTo(long position) {
    while (held != null && copied < position) {
      ReplyBuffer first = held;
      long bytes = Math.min(first.length() - copiedFromFirst, position - copied);
      client.reply().raw(first.address() + copiedFromFirst, bytes);
      copied += bytes;
      copiedFromFirst += (int) bytes;
      if (copiedFromFirst == first.length()) {
        held = first.detach();
        copiedFromFirst = 0;
        outstanding(-first.capacity());
        first.discardChain();
      }
    }
  }

  /** Counts withheld reply bytes toward the client's output buffer limits (law L7). */
  private void outstanding(long bytes) {
    Connection connection = client.connection();
    if (connection != null) {
      connection.addHeldBytes(bytes);
    }
  }

  @Override
  public boolean isInterruptible() {
    return false;
  }

  @Override
  public boolean isOpenEnded() {
    return false;
  }

  @Override
  public void timedOut(Client blocked) {
    throw new IllegalStateException("a wait without a deadline");
  }

  @Override
  public void abandoned(Client blocked) {
    gaps.forEach(gap -> gap.waiting.abandoned(blocked));
    if (held != null) {
      held.discardChain();
      held = null;
    }
  }
}
