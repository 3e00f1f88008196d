package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Watcher;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * What the executor knows of one connection: selected database, protocol, transaction, replies.
 *
 * <p>A client has at most one batch of requests with the executor. When a command cannot be
 * answered yet (WAIT, CLIENT PAUSE, output nobody reads), the batch stays here with the index of
 * the command to go on with.
 *
 * <p>Owned by: executor thread.
 */
public final class Client {
  /** Whether replies are sent (CLIENT REPLY). */
  public enum ReplyMode {
    ON,
    OFF,
    SKIP_NEXT,
    SKIP,
    /** The connection carries the replication stream, and no reply ever again. */
    STREAM
  }

  private enum Seen {
    NOTHING,
    CHANNELS,
    KEYS
  }

  private enum Stage {
    OPEN,
    /** No further command runs; it is closed when its replies are sent. */
    CLOSING,
    KILLED
  }

  /** What a client waits for, with the executor told when its time is over. */
  public interface Blocker {
    /** The deadline passed: write the reply a timeout gives. */
    void timedOut(Client client);

    /** The wait is ended with an error (CLIENT UNBLOCK, a change of role): write it. */
    default void refused(Client client, String error) {
      client.reply().error(error);
    }

    /** The client is gone or unblocked by another: forget it. */
    void abandoned(Client client);

    /**
     * The transaction in which the wait began has run; its reply is not sent yet.
     *
     * @param replyStart where that begins in what is written for the client
     */
    default void executed(long replyStart) {}

    /** Whether a change of role, and CLIENT UNBLOCK, may end the wait. */
    default boolean isInterruptible() {
      return true;
    }

    /**
     * Whether it waits for something that may never happen. Such a wait ends with the client's
     * input. Any other is work of the server, and a half-closed client gets its reply.
     */
    default boolean isOpenEnded() {
      return true;
    }
  }

  private final long id;
  private final @Nullable Connection connection;
  private final ReplyWriter reply;
  private final long createdMillis;
  private final Transaction transaction = new Transaction();
  private final Watcher watcher = new Watcher();
  private final CountedMemory counted = new CountedMemory();
  private final ClientOptions options = new ClientOptions();

  private int database;
  private String name = "";
  private boolean authenticated;
  private long lastInteractionMillis;
  private long commands;
  private @Nullable Command lastCommand;
  private ReplyMode replyMode = ReplyMode.ON;
  private Stage stage = Stage.OPEN;

  private boolean noTouch;

  private boolean asking;

  private boolean masterOrInternal;
  private @Nullable String master;

  private @Nullable RequestBatch batch;
  private int nextCommand;
  private @Nullable Blocker blocker;
  private long blockedUntilMillis;
  private Hold hold = Hold.NONE;
  private boolean outputPending;
  private Seen seen = Seen.NOTHING;
  private boolean gotMessage;
  private int repliesHeld;

  private long writtenOffset;
  private boolean executing;
  private boolean runsScript;
  private @Nullable Object replica;
  private @Nullable Subscriptions subscriptions;
  private long overSoftLimitSince;
  private boolean monitor;
  private @Nullable Object tracking;
  private User user = User.UNRESTRICTED;
  private @Nullable DeferredMessages aside;

  public Client(long id, @Nullable Connection connection, ReplyWriter reply, long nowMillis) {
    this.id = id;
    this.connection = connection;
    this.reply = reply;
    this.createdMillis = nowMillis;
    this.lastInteractionMillis = nowMillis;
  }

  /** Its number, never used again by another client of this process. */
  public long id() {
    return id;
  }

  /** The I/O side; null for the server's own client, which replays the log. */
  public @Nullable Connection connection() {
    return connection;
  }

  public ReplyWriter reply() {
    return reply;
  }

  public Transaction transaction() {
    return transaction;
  }

  /** The keys it watches. */
  public Watcher watcher() {
    return watcher;
  }

  public long createdMillis() {
    return createdMillis;
  }

  public int database() {
    return database;
  }

  public void select(int index) {
    this.database = index;
  }

  public String name() {
    return name;
  }

  public void rename(String value) {
    this.name = value;
  }

  public boolean isAuthenticated() {
    return authenticated;
  }

  /**
   * Sets whether the client may run commands; an unauthenticated one has tighter request limits.
   */
  public void authenticate(boolean value) {
    this.authenticated = value;
    if (connection != null) {
      connection.restricted(!value);
    }
  }

  public long lastInteractionMillis() {
    return lastInteractionMillis;
  }

  /** Notes a command for CLIENT LIST's idle and cmd. */
  public void interacted(long nowMillis, @Nullable Command command) {
    this.lastInteractionMillis = nowMillis;
    if (command != null) {
      this.lastCommand = command;
    }
  }

  public void countCommand() {
    commands++;
  }

  public long commands() {
    return commands;
  }

  public @Nullable Command lastCommand() {
    return lastCommand;
  }

  public ReplyMode replyMode() {
    return replyMode;
  }

  public void replyMode(ReplyMode mode) {
    if (replyMode != ReplyMode.STREAM) {
      this.replyMode = mode;
    }
  }

  /**
   * Ends a command: a CLIENT REPLY SKIP that it was does nothing yet, the command after it is the
   * one whose reply is dropped.
   */
  public void afterCommand() {
    if (replyMode == ReplyMode.SKIP_NEXT) {
      replyMode = ReplyMode.SKIP;
    } else if (replyMode == ReplyMode.SKIP) {
      replyMode = ReplyMode.ON;
    }
  }

  /** True when replies written now are to be dropped. */
  public boolean dropsReplies() {
    return replyMode == ReplyMode.OFF
        || replyMode == ReplyMode.SKIP
        || replyMode == ReplyMode.STREAM;
  }

  /** True when the connection is to be closed after what has been replied so far. */
  public boolean isClosing() {
    return stage != Stage.OPEN;
  }

  /** Closes the connection once what has been replied so far is sent; no further command runs. */
  public void closeAfterReply() {
    if (stage == Stage.OPEN) {
      stage = Stage.CLOSING;
    }
  }

  /** Closes the connection at once; what is under way is dropped and nothing more is run. */
  public void kill() {
    stage = Stage.KILLED;
    if (connection != null) {
      connection.close();
    }
  }

  /** True once {@link #kill} was called: to others the client is gone. */
  public boolean isKilled() {
    return stage == Stage.KILLED;
  }

  /** Whether its wait is over and what it sent after the command that waited has not run yet. */
  public boolean isUnblocked() {
    return hold == Hold.RELEASED;
  }

  /** True for the master link and internal clients, such as AOF replay: they are never refused. */
  public boolean isMasterOrInternal() {
    return masterOrInternal;
  }

  public void masterOrInternal(boolean value) {
    this.masterOrInternal = value;
  }

  /** The address of the master this client stands for; null for every other client. */
  public @Nullable String master() {
    return master;
  }

  /** Stands for the master at this address. */
  public void master(String address) {
    this.master = address;
  }

  public ClientOptions options() {
    return options;
  }

  /** Whether its commands leave alone when a key was used last, and how often (CLIENT NO-TOUCH). */
  public boolean isNoTouch() {
    return noTouch;
  }

  public void noTouch(boolean value) {
    this.noTouch = value;
  }

  /** Whether it was sent here for its next command, though the slot is another's yet (ASKING). */
  public boolean isAsking() {
    return asking;
  }

  public void asking(boolean value) {
    this.asking = value;
  }

  /** The batch with the executor, or null. */
  public @Nullable RequestBatch batch() {
    return batch;
  }

  /** Takes a batch (its first command is next) or, with null, is done with it. */
  public void batch(@Nullable RequestBatch value) {
    this.batch = value;
    this.nextCommand = 0;
  }

  /** Index in the batch of the command to run next. */
  public int nextCommand() {
    return nextCommand;
  }

  public void nextCommand(int index) {
    this.nextCommand = index;
  }

  public boolean isBlocked() {
    return blocker != null;
  }

  public @Nullable Blocker blocker() {
    return blocker;
  }

  /** When its wait is over, by the executor's clock; 0 for never. */
  public long blockedUntilMillis() {
    return blockedUntilMillis;
  }

  /**
   * Moves {@code into} to the command it waits in, whose bytes stay where they are meanwhile. Only
   * while it {@link #isBlocked}.
   */
  public void selectBlocked(Request into) {
    RequestBatch held = batch;
    assert held != null && nextCommand > 0;
    held.select(nextCommand - 1, into);
  }

  /** Sets what the client waits for; {@code untilMillis} 0 means for ever. Use {@link Clients}. */
  void block(@Nullable Blocker value, long untilMillis) {
    this.blocker = value;
    this.blockedUntilMillis = untilMillis;
  }

  /** True while a {@link Hold} keeps its batch waiting. */
  public boolean isSuspended() {
    return hold != Hold.NONE && hold != Hold.RELEASED;
  }

  public Hold hold() {
    return hold;
  }

  /** Only {@link Clients} calls it. */
  void hold(Hold value) {
    this.hold = value;
  }

  /** True when it is on the list of clients whose replies go out at the end of this round. */
  public boolean isOutputPending() {
    return outputPending;
  }

  public void outputPending(boolean value) {
    this.outputPending = value;
  }

  /** True when what waits to be sent to it may tell of the dataset. */
  public boolean sawData() {
    return seen != Seen.NOTHING;
  }

  public void sawData(boolean value) {
    seen = value ? Seen.KEYS : Seen.NOTHING;
  }

  /** It has published a message, which joins the stream like a write but shows no key. */
  public void published() {
    seen = seen == Seen.NOTHING ? Seen.CHANNELS : seen;
  }

  /** Whether {@link #sawData} is true for more than {@link #published}. */
  public boolean sawKeys() {
    return seen == Seen.KEYS;
  }

  /** Whether its unsent output contains a message that it did not request. */
  public boolean gotMessage() {
    return gotMessage;
  }

  public void gotMessage(boolean value) {
    this.gotMessage = value;
  }

  /** How many of its replies are held back until the stream is safe up to where they stand. */
  public int repliesHeld() {
    return repliesHeld;
  }

  public void repliesHeld(int count) {
    this.repliesHeld = count;
  }

  /** Replication offset after the last write of this client, for WAIT. */
  public long writtenOffset() {
    return writtenOffset;
  }

  /** Notes where the stream stood after a command of this client had added to it. */
  public void wroteUpTo(long offset) {
    this.writtenOffset = offset;
  }

  /** True when a command that would wait must answer at once: inside EXEC. */
  public boolean mayNotBlock() {
    return executing || connection == null;
  }

  /** True while a script that it called runs, in whose midst other clients may be served. */
  public boolean runsScript() {
    return runsScript;
  }

  public void runsScript(boolean value) {
    this.runsScript = value;
  }

  /** True while EXEC runs its queue. */
  public boolean isExecuting() {
    return executing;
  }

  /** EXEC begins to run its queue. */
  public void executing() {
    executing = true;
  }

  /**
   * EXEC has run the queue; whoever waits for a command in it is told.
   *
   * @param replyStart where EXEC's reply begins in what is written
   */
  public void executed(long replyStart) {
    executing = false;
    if (blocker != null) {
      blocker.executed(replyStart);
    }
  }

  /**
   * Whether it is sent the replication stream or a dataset. Until it asks for that it is a client
   * like any other, whatever it said of itself by REPLCONF.
   */
  public boolean isReplica() {
    return replyMode == ReplyMode.STREAM;
  }

  /**
   * What it said of itself as a replica, or null: set by the replication commands, opaque to
   * others.
   */
  public @Nullable Object replica() {
    return replica;
  }

  public void replica(@Nullable Object value) {
    this.replica = value;
  }

  /** What it listens to, or null when it never did: set by publish/subscribe. */
  public @Nullable Subscriptions subscriptions() {
    return subscriptions;
  }

  public void subscriptions(@Nullable Subscriptions value) {
    this.subscriptions = value;
  }

  /** True while it listens to a channel or a pattern. */
  public boolean isSubscriber() {
    return subscriptions != null && subscriptions.any();
  }

  /** True while it is shown every command (MONITOR). */
  public boolean isMonitor() {
    return monitor;
  }

  public void monitor(boolean value) {
    this.monitor = value;
  }

  /** In whose name it speaks. */
  public User user() {
    return user;
  }

  public void user(User value) {
    this.user = value;
  }

  /** How it tracks keys, or null: set by key tracking, opaque to others. */
  public @Nullable Object tracking() {
    return tracking;
  }

  public void tracking(@Nullable Object value) {
    this.tracking = value;
  }

  /** Keeps message bytes back while replies are dropped; see {@link #releaseAside}. */
  public void putAside(long address, long bytes) {
    if (aside == null) {
      aside = new DeferredMessages();
    }
    aside.add(address, bytes);
  }

  /** Writes what was put aside: no reply that is to be dropped is under way. */
  public void releaseAside() {
    if (aside != null) {
      aside.writeTo(reply);
      aside = null;
    }
  }

  /** Bytes written for it that its socket has not taken. */
  public long waitingBytes() {
    return reply.bytesPending()
        + (aside == null ? 0 : aside.length())
        + (connection == null ? 0 : connection.bytesOutstanding());
  }

  public CountedMemory counted() {
    return counted;
  }

  /** Since when it is over the soft limit of its output, in milliseconds; 0 when it is not. */
  public long overSoftLimitSince() {
    return overSoftLimitSince;
  }

  public void overSoftLimitSince(long millis) {
    this.overSoftLimitSince = millis;
  }
}
