package dev.millrace.engine.admin.clients;

import dev.millrace.engine.command.Blocker;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Blocks a client while another thread does slow work for it, such as writing a file or a snapshot.
 * The executor itself never blocks (law L6). CLIENT UNBLOCK does not end this wait. Inside a
 * transaction, the remaining commands still run and only the EXEC reply is delayed ({@link
 * HeldTransaction}).
 *
 * <p>Owned by: executor thread.
 */
public final class Waiting implements Blocker {
  private static final CommandError CANNOT_BLOCK =
      new CommandError("ERR this command is not allowed for a client that cannot block");

  private final Clients clients;
  private final Client client;
  private final @Nullable HeldTransaction transaction;
  private boolean over;
  private boolean openEnded;

  private Waiting(Clients clients, Client client, @Nullable HeldTransaction transaction) {
    this.clients = clients;
    this.client = client;
    this.transaction = transaction;
  }

  /** Makes the caller of a command wait until {@link #end}. */
  public static Waiting begin(Clients clients, Call call) {
    Client client = call.client();
    if (client.connection() == null) {
      throw CANNOT_BLOCK;
    }
    if (client.isExecuting()) {
      HeldTransaction held = HeldTransaction.of(clients, client);
      Waiting waiting = new Waiting(clients, client, held);
      held.add(waiting);
      return waiting;
    }
    Waiting waiting = new Waiting(clients, client, null);
    clients.block(client, waiting, 0);
    return waiting;
  }

  /**
   * Declares that this wait could last forever, so it must be cancelled if the client half-closes
   * its connection (shuts down its sending side).
   */
  public void mayNeverEnd() {
    openEnded = true;
  }

  /**
   * Runs work outside any transaction: after the current EXEC if there is one, otherwise
   * immediately.
   */
  public void start(Runnable work) {
    if (transaction == null) {
      work.run();
    } else {
      transaction.afterExec(work);
    }
  }

  /**
   * Writes the reply and ends the wait. Does nothing if the client has disconnected. Must be called
   * on the executor thread.
   */
  public void end(Consumer<Client> reply) {
    if (over) {
      return;
    }
    over = true;
    if (transaction != null) {
      transaction.complete(this, reply);
      return;
    }
    long mark = client.reply().bytesPending();
    reply.accept(client);
    clients.unblock(client, mark);
  }

  /** Whether the wait has ended or the client has disconnected. */
  public boolean isOver() {
    return over;
  }

  @Override
  public boolean isInterruptible() {
    return false;
  }

  @Override
  public boolean isOpenEnded() {
    return openEnded;
  }

  @Override
  public void timedOut(Client blocked) {
    throw new IllegalStateException("a wait without a deadline");
  }

  @Override
  public void abandoned(Client blocked) {
    over = true;
  }
}
