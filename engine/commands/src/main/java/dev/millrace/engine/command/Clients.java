package dev.millrace.engine.command;

import dev.millrace.engine.net.Connection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The registry of connected clients. Also tracks which clients have pending output, and the
 * deadlines of those that are blocked.
 *
 * <p>Owned by: executor thread.
 */
public final class Clients {
  private final Map<Long, Client> byId = new LinkedHashMap<>();
  private final List<Client> withOutput = new ArrayList<>();
  private final ClientScheduler scheduler = new ClientScheduler();
  private final Pauses pauses = new Pauses(scheduler);
  private final TreeSet<Client> deadlines = new TreeSet<>(Clients::byDeadline);
  private Consumer<String> errors = _ -> {};
  private int blockedCount;
  private long nextId = 1;
  private long demotions;

  private Supplier<@Nullable MasterPeer> master = () -> null;

  // Comparator.comparing() is avoided here, because it generates classes at every startup.
  private static int byDeadline(Client one, Client other) {
    int earlier = Long.compare(one.blockedUntilMillis(), other.blockedUntilMillis());
    return earlier != 0 ? earlier : Long.compare(one.id(), other.id());
  }

  /**
   * Sets a listener for error statistics. It is called when a blocked command is ended with an
   * error, as by CLIENT UNBLOCK ERROR. Call only during startup.
   */
  public void onError(Consumer<String> listener) {
    this.errors = listener;
  }

  /** Sets the supplier of the master link. Call only during startup. */
  public void master(Supplier<@Nullable MasterPeer> link) {
    this.master = link;
  }

  /** The link to this server's master, if it is up. It is not included in {@link #all}. */
  public @Nullable MasterPeer master() {
    return master.get();
  }

  /** Allocates a client ID. */
  public long nextId() {
    return nextId++;
  }

  public void add(Client client) {
    byId.put(client.id(), client);
  }

  /** Removes a disconnected client, notifies its blocker, and hands its batch back. */
  public void remove(Client client) {
    byId.remove(client.id());
    Blocker blocker = client.blocker();
    if (blocker != null) {
      endWait(client);
      blocker.abandoned(client);
    }
    scheduler.disconnect(client);
  }

  public @Nullable Client byId(long id) {
    return byId.get(id);
  }

  /** All clients, oldest first. */
  public Collection<Client> all() {
    return Collections.unmodifiableCollection(byId.values());
  }

  public int size() {
    return byId.size();
  }

  /** Number of clients that are blocked or waiting for a pause to end. */
  public int blockedCount() {
    return blockedCount + scheduler.pausedCount();
  }

  /** Schedules the client's replies to be flushed at the end of this executor loop iteration. */
  public void wrote(Client client) {
    if (!client.isOutputPending()) {
      client.outputPending(true);
      withOutput.add(client);
    }
  }

  /** The clients with output to flush. The caller clears the list. */
  public List<Client> withOutput() {
    return withOutput;
  }

  /**
   * Blocks the client of the running command.
   *
   * @param untilMillis deadline at which {@code blocker} times out; 0 for no timeout
   */
  public void block(Client client, Blocker blocker, long untilMillis) {
    if (!scheduler.suspend(client, RunState.BLOCKED)) {
      blocker.abandoned(client);
      return;
    }
    client.block(blocker, untilMillis);
    blockedCount++;
    if (untilMillis > 0) {
      deadlines.add(client);
    }
  }

  /**
   * Unblocks a client. Write its reply first.
   *
   * @param replyMark where the reply starts in the client's output, as given by {@link
   *     dev.millrace.engine.protocol.ReplyWriter#bytesPending}. Used to discard the reply if CLIENT
   *     REPLY has turned off replies
   */
  public void unblock(Client client, long replyMark) {
    if (client.isBlocked()) {
      endWait(client);
    }
    if (client.dropsReplies()) {
      client.reply().truncate(replyMark);
    }
    client.afterCommand();
    wrote(client);
    scheduler.unblock(client);
  }

  private void endWait(Client client) {
    deadlines.remove(client);
    client.block(null, 0);
    blockedCount--;
  }

  /** Times out the blocked clients whose deadline has passed. */
  public void expireBlocked(long nowMillis) {
    while (!deadlines.isEmpty() && deadlines.first().blockedUntilMillis() <= nowMillis) {
      Client client = deadlines.first();
      Blocker blocker = client.blocker();
      assert blocker != null;
      long mark = client.reply().bytesPending();
      blocker.timedOut(client);
      blocker.abandoned(client);
      unblock(client, mark);
    }
  }

  /** The earliest blocking deadline, or {@link Long#MAX_VALUE} if there is none. */
  public long firstDeadlineMillis() {
    return deadlines.isEmpty() ? Long.MAX_VALUE : deadlines.first().blockedUntilMillis();
  }

  /**
   * Unblocks a client early (CLIENT UNBLOCK).
   *
   * @param error the error reply without the leading dash, or null to send the timeout reply
   */
  public void endWait(Client client, @Nullable String error) {
    Blocker blocker = client.blocker();
    assert blocker != null;
    long mark = client.reply().bytesPending();
    if (error == null) {
      blocker.timedOut(client);
    } else {
      errors.accept(error);
      blocker.refused(client, error);
    }
    blocker.abandoned(client);
    unblock(client, mark);
  }

  /**
   * Called when this master becomes a replica. Clients blocked on keys or on replicas get Redis's
   * role change error and are disconnected, because they might otherwise wait forever.
   */
  public void roleChanged() {
    demotions++;
    for (Client client : byId.values()) {
      Blocker blocker = client.blocker();
      if (blocker != null && blocker.isInterruptible()) {
        endWait(
            client,
            "UNBLOCKED force unblock from blocking operation, instance state changed (master ->"
                + " replica?)");
        client.closeAfterReply();
      }
    }
  }

  /**
   * Whether a client's connection is closed or is being closed. After QUIT, this stays false until
   * the client has read its replies, because the client is still connected and still uses memory.
   */
  public static boolean isDisconnecting(Client client) {
    Connection connection = client.connection();
    return client.isClosing()
        && (connection == null || connection.isClosing() || !connection.isOpen());
  }

  public ClientScheduler scheduler() {
    return scheduler;
  }

  /** Returns the object that decides whether commands must wait, as during CLIENT PAUSE. */
  public Pauses pauses() {
    return pauses;
  }

  /** Number of calls to {@link #roleChanged}. */
  public long demotions() {
    return demotions;
  }
}
