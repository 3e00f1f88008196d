package dev.millrace.engine.command;

import dev.millrace.engine.net.Connection;
import java.util.ArrayDeque;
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
 * The registry of connected clients. Also tracks which clients have pending output, are blocked, or
 * are ready to resume.
 *
 * <p>Owned by: executor thread.
 */
public final class Clients {
  private final Map<Long, Client> byId = new LinkedHashMap<>();
  private final List<Client> withOutput = new ArrayList<>();
  private final ArrayDeque<Client> runnable = new ArrayDeque<>();
  private final Pauses pauses = new Pauses(this);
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

  /** Removes a disconnected client and notifies its blocker, if any. */
  public void remove(Client client) {
    byId.remove(client.id());
    pauses.forget(client);
    Client.Blocker blocker = client.blocker();
    if (blocker != null) {
      endWait(client);
      blocker.abandoned(client);
    }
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
    return blockedCount + pauses.waitingCount();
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
   * Blocks a client.
   *
   * @param untilMillis deadline at which {@code blocker} times out; 0 for no timeout
   */
  public void block(Client client, Client.Blocker blocker, long untilMillis) {
    client.block(blocker, untilMillis);
    blockedCount++;
    if (untilMillis > 0) {
      deadlines.add(client);
    }
  }

  /**
   * Unblocks a client. Write its reply first. The client's remaining pipelined commands run in this
   * executor loop iteration.
   *
   * @param replyMark where the reply starts in the client's output, as given by {@link
   *     dev.millrace.engine.protocol.ReplyWriter#bytesPending}. Used to discard the reply if CLIENT
   *     REPLY has turned off replies
   */
  public void unblock(Client client, long replyMark) {
    assert client.isBlocked();
    endWait(client);
    if (client.dropsReplies()) {
      client.reply().truncate(replyMark);
    }
    client.afterCommand();
    wrote(client);
    makeRunnable(client);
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
      Client.Blocker blocker = client.blocker();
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
    Client.Blocker blocker = client.blocker();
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
      Client.Blocker blocker = client.blocker();
      if (blocker != null && blocker.isInterruptible()) {
        endWait(
            client,
            "UNBLOCKED force unblock from blocking operation, instance state changed (master ->"
                + " replica?)");
        client.closeAfterReply();
      }
    }
  }

  /** Suspends a client until {@link #resume}. Its pending commands are kept. */
  public void suspend(Client client, Hold reason) {
    client.hold(reason);
  }

  /** Resumes a suspended client in this executor loop iteration. */
  public void resume(Client client) {
    if (client.isSuspended()) {
      makeRunnable(client);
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

  /** The next client that is ready to resume, or null. */
  public @Nullable Client pollRunnable() {
    Client next = runnable.poll();
    if (next != null && next.isUnblocked()) {
      next.hold(Hold.NONE);
    }
    return next;
  }

  private void makeRunnable(Client client) {
    client.hold(Hold.RELEASED);
    runnable.add(client);
  }

  /** Whether any client is ready to resume. */
  public boolean hasRunnable() {
    return !runnable.isEmpty();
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
