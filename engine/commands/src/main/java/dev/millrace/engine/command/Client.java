package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Watcher;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * The executor's state for one connection: selected database, protocol, transaction and replies.
 *
 * <p>The executor works on at most one batch of requests per client. While the client waits ({@link
 * RunState}), this object keeps the batch, and the index of the command at which to resume.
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
    /** The connection carries the replication stream; replies are permanently disabled. */
    STREAM
  }

  private enum Stage {
    OPEN,
    /** No further commands run; the connection closes once its replies are sent. */
    CLOSING,
    KILLED
  }

  private final long id;
  private final @Nullable Connection connection;
  private final ReplyWriter reply;
  private final long createdMillis;
  private final Transaction transaction = new Transaction();
  private final Watcher watcher = new Watcher();
  private final CountedMemory counted = new CountedMemory();
  private final ClientOptions options = new ClientOptions();
  private final UnsentReplies unsent = new UnsentReplies();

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

  private RunState runState = RunState.IDLE;
  private @Nullable RequestBatch batch;
  private int nextCommand;
  private @Nullable Blocker blocker;
  private long blockedUntilMillis;
  private boolean outputPending;
  private final LargestOutput largestOutput = new LargestOutput();

  private long writtenOffset;
  private boolean executing;
  private boolean runsScript;
  private @Nullable Object replica;
  private @Nullable Subscriptions subscriptions;
  private long overSoftLimitSince;
  private boolean monitor;
  private @Nullable Object tracking;
  private User user = User.UNRESTRICTED;
  private @Nullable DeferredMessages deferredMessages;

  public Client(long id, @Nullable Connection connection, ReplyWriter reply, long nowMillis) {
    this.id = id;
    this.connection = connection;
    this.reply = reply;
    this.createdMillis = nowMillis;
    this.lastInteractionMillis = nowMillis;
  }

  /** The client ID, never reused within this process. */
  public long id() {
    return id;
  }

  /** The network connection; null for the internal client that replays the AOF. */
  public @Nullable Connection connection() {
    return connection;
  }

  public ReplyWriter reply() {
    return reply;
  }

  public Transaction transaction() {
    return transaction;
  }

  /** The client's WATCH state. */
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

  /** Updates the {@code idle} and {@code cmd} fields of CLIENT LIST. */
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
   * Call after each command. Updates the reply mode so that CLIENT REPLY SKIP suppresses the reply
   * of the next command only.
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

  /** Whether the connection will close after its pending replies. */
  public boolean isClosing() {
    return stage != Stage.OPEN;
  }

  /** Closes the connection after its pending replies are sent. No further commands run. */
  public void closeAfterReply() {
    if (stage == Stage.OPEN) {
      stage = Stage.CLOSING;
    }
  }

  /** Closes the connection immediately, discarding pending requests and replies. */
  public void kill() {
    stage = Stage.KILLED;
    if (connection != null) {
      connection.close();
    }
  }

  /** True after {@link #kill}; the client is then no longer visible to other clients. */
  public boolean isKilled() {
    return stage == Stage.KILLED;
  }

  /**
   * True for the master link and internal clients (AOF replay), whose commands are never refused.
   */
  public boolean isMasterOrInternal() {
    return masterOrInternal;
  }

  public void masterOrInternal(boolean value) {
    this.masterOrInternal = value;
  }

  /** The master's address if this client represents the master link; otherwise null. */
  public @Nullable String master() {
    return master;
  }

  /** Marks this client as the link to the master at the given address. */
  public void master(String address) {
    this.master = address;
  }

  public ClientOptions options() {
    return options;
  }

  /** Whether this client's commands leave LRU/LFU data unchanged (CLIENT NO-TOUCH). */
  public boolean isNoTouch() {
    return noTouch;
  }

  public void noTouch(boolean value) {
    this.noTouch = value;
  }

  /** Whether the client sent ASKING, which allows its next command on a slot being imported. */
  public boolean isAsking() {
    return asking;
  }

  public void asking(boolean value) {
    this.asking = value;
  }

  public RunState runState() {
    return runState;
  }

  /** Only for {@link ClientScheduler}. */
  void runState(RunState value) {
    this.runState = value;
  }

  public boolean isRunning() {
    return runState == RunState.RUNNING;
  }

  public boolean isBlocked() {
    return runState == RunState.BLOCKED;
  }

  /** Whether the client's next command waits for something other than its turn. */
  public boolean isSuspended() {
    return runState == RunState.PAUSED
        || runState == RunState.UNREAD_REPLIES
        || runState == RunState.PREPARING;
  }

  /** The request batch that the executor is processing, or null. */
  public @Nullable RequestBatch batch() {
    return batch;
  }

  /** Starts a new batch at its first command; null clears the batch. */
  void batch(@Nullable RequestBatch value) {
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

  /** Whether the batch has more commands, or ends with a protocol error that needs a reply. */
  boolean hasRequestsLeft() {
    return batch != null && (nextCommand < batch.count() || batch.error() != null);
  }

  /** What will end the wait; null unless the client {@link #isBlocked}. */
  public @Nullable Blocker blocker() {
    return blocker;
  }

  /** The blocking deadline on the executor's clock; 0 means no timeout. */
  public long blockedUntilMillis() {
    return blockedUntilMillis;
  }

  /**
   * Makes {@code into} a view of the command that blocked this client. The command's bytes do not
   * move during the wait. Call only while {@link #isBlocked} is true.
   */
  public void selectBlocked(Request into) {
    RequestBatch held = batch;
    assert held != null && nextCommand > 0;
    held.select(nextCommand - 1, into);
  }

  /**
   * Sets the blocker and its deadline (0 for no timeout). Call this only through {@link Clients}.
   */
  void block(@Nullable Blocker value, long untilMillis) {
    this.blocker = value;
    this.blockedUntilMillis = untilMillis;
  }

  /** Whether the client's replies will be flushed at the end of this executor loop iteration. */
  public boolean isOutputPending() {
    return outputPending;
  }

  public void outputPending(boolean value) {
    this.outputPending = value;
  }

  public UnsentReplies unsent() {
    return unsent;
  }

  /** Replication offset after the last write of this client, for WAIT. */
  public long writtenOffset() {
    return writtenOffset;
  }

  /** Records the replication offset after a write by this client. */
  public void wroteUpTo(long offset) {
    this.writtenOffset = offset;
  }

  /** Whether blocking commands must return immediately, as inside EXEC. */
  public boolean mayNotBlock() {
    return executing || connection == null;
  }

  /** True while this client's script is running. Other clients may be served during the script. */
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

  /** Marks the start of EXEC. */
  public void executing() {
    executing = true;
  }

  /**
   * Marks the end of EXEC. If a command in the transaction blocked, notifies its {@link Blocker}.
   *
   * @param replyStart offset of the EXEC reply in the pending output
   */
  public void executed(long replyStart) {
    executing = false;
    if (blocker != null) {
      blocker.executed(replyStart);
    }
  }

  /**
   * Whether the client receives the replication stream or a full sync. Until it requests a sync it
   * is a normal client, regardless of any REPLCONF it has sent.
   */
  public boolean isReplica() {
    return replyMode == ReplyMode.STREAM;
  }

  /**
   * The replica's handshake state, or null. Set by the replication commands and opaque to other
   * code.
   */
  public @Nullable Object replica() {
    return replica;
  }

  public void replica(@Nullable Object value) {
    this.replica = value;
  }

  /** The client's Pub/Sub subscriptions, or null if it has never subscribed. */
  public @Nullable Subscriptions subscriptions() {
    return subscriptions;
  }

  public void subscriptions(@Nullable Subscriptions value) {
    this.subscriptions = value;
  }

  /** Whether the client is subscribed to any channel or pattern. */
  public boolean isSubscriber() {
    return subscriptions != null && subscriptions.any();
  }

  /** Whether the client is in MONITOR mode. */
  public boolean isMonitor() {
    return monitor;
  }

  public void monitor(boolean value) {
    this.monitor = value;
  }

  /** The client's ACL user. */
  public User user() {
    return user;
  }

  public void user(User value) {
    this.user = value;
  }

  /** The CLIENT TRACKING state, or null. Set by key tracking and opaque to other code. */
  public @Nullable Object tracking() {
    return tracking;
  }

  public void tracking(@Nullable Object value) {
    this.tracking = value;
  }

  /**
   * Buffers a push message for a client that has turned off replies with CLIENT REPLY. If written
   * now, the message would be discarded with the current reply. {@link #flushDeferredMessages}
   * writes it later.
   */
  public void deferMessage(long address, long bytes) {
    if (deferredMessages == null) {
      deferredMessages = new DeferredMessages();
    }
    deferredMessages.add(address, bytes);
  }

  /**
   * Writes the push messages that {@link #deferMessage} has buffered. If the current reply is to be
   * discarded, discard it first, or the messages would be lost with it.
   */
  public void flushDeferredMessages() {
    DeferredMessages messages = deferredMessages;
    if (messages != null) {
      // The output limit is checked as the reply grows, and must not count them twice.
      deferredMessages = null;
      messages.writeTo(reply);
    }
  }

  /** Output bytes not yet written to the client's socket. */
  public long waitingBytes() {
    return reply.bytesPending()
        + (deferredMessages == null ? 0 : deferredMessages.length())
        + (connection == null ? 0 : connection.bytesOutstanding());
  }

  public LargestOutput largestOutput() {
    return largestOutput;
  }

  public CountedMemory counted() {
    return counted;
  }

  /**
   * The time in milliseconds at which the client exceeded its soft output limit; 0 if it is below
   * the limit.
   */
  public long overSoftLimitSince() {
    return overSoftLimitSince;
  }

  public void overSoftLimitSince(long millis) {
    this.overSoftLimitSince = millis;
  }
}
