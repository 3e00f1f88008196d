package dev.millrace.engine.replication.attached;

import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.InfoText;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.replication.absent.AbsentReplica;
import dev.millrace.engine.replication.absent.Outlook;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The master's state for one replica: its sync state and its position.
 *
 * <p>Owned by: executor thread.
 */
public final class Replica {
  /** A replica's sync state, as reported by INFO. */
  public enum State {
    /** Has not requested the stream yet. */
    HANDSHAKE("handshake"),
    /**
     * The replica was told to request the RDB over a second connection. The stream does not start
     * until the replica has done so.
     */
    WAIT_CHANNEL("wait_bgsave"),
    /** Waiting for a base to be written. */
    WAIT_BASE("wait_bgsave"),
    /** The base is being written and sent. The label is that of a diskless sync in Redis. */
    SEND_GROWING_BASE("wait_bgsave"),
    /** The base is being sent. */
    SEND_BASE("send_bulk"),
    /**
     * The RDB is being sent over the second connection, and the stream over the main connection.
     */
    SEND_BASE_AND_STREAM("send_bulk_and_stream"),
    /** Receiving the stream, from the AOF or the backlog. */
    ONLINE("online");

    private final String label;

    State(String label) {
      this.label = label;
    }

    public static State sending(BaseFile base) {
      return base.growing() == null ? SEND_BASE : SEND_GROWING_BASE;
    }

    boolean mayFollow(State previous) {
      return switch (this) {
        case HANDSHAKE -> false;
        case WAIT_CHANNEL, WAIT_BASE -> previous == HANDSHAKE;
        case SEND_GROWING_BASE -> previous == WAIT_BASE;
        case SEND_BASE -> previous == HANDSHAKE || previous.awaitsBase();
        case SEND_BASE_AND_STREAM -> previous == HANDSHAKE || previous == WAIT_CHANNEL;
        case ONLINE ->
            previous == HANDSHAKE || previous == SEND_BASE || previous == SEND_BASE_AND_STREAM;
      };
    }

    /** Whether the replica depends on a snapshot that has not ended. */
    public boolean awaitsBase() {
      return this == WAIT_BASE || this == SEND_GROWING_BASE;
    }

    /** The name shown in INFO and ROLE. */
    public String label() {
      return label;
    }
  }

  /** Whether the master has learned the replica's offset over this connection. */
  private enum PositionState {
    UNKNOWN,
    KNOWN,
    /**
     * The replica seems to have reconnected, so the offset learned over this old connection may be
     * outdated.
     */
    SUPERSEDED
  }

  private final Client client;
  private final ReplicaOptions options = new ReplicaOptions();
  private State state = State.HANDSHAKE;
  private boolean needsCurrentBase;
  private boolean replaysOldWrites;
  private @Nullable Replica main;
  private @Nullable Replica channel;
  private @Nullable ReplicationId followedId;
  private PositionState positionState = PositionState.UNKNOWN;
  private boolean isWritable = true;
  private long ackOffset;
  private long gapStart = BaseFirstTerms.NO_GAP;
  // Its own offset while a base that comes first is on its way; otherwise -1.
  private long offsetBeforeBase = -1;
  private long durableOffset = -1;
  private long ackMillis;
  private long queuedMillis;
  private long inputSeen;
  private long forgottenMillis = Long.MIN_VALUE;
  private @Nullable ReplicaSender sender;
  private ResyncAudit.@Nullable Entry resync;
  private @Nullable ResyncDecision pendingFullSync;

  Replica(Client client) {
    this.client = client;
  }

  public Client client() {
    return client;
  }

  public ReplicaOptions options() {
    return options;
  }

  public State state() {
    return state;
  }

  /** An illegal change ends the link. Call once the replica has its sender. */
  public void enter(State next) {
    if (next.mayFollow(state)) {
      state = next;
    } else {
      Objects.requireNonNull(sender)
          .failByDefect(
              new AssertionError("a replica cannot change from " + state + " to " + next));
    }
  }

  /** The announced address, or else the peer address, without the port. */
  public String address() {
    if (!options.announcedAddress().isEmpty()) {
      return options.announcedAddress();
    }
    return InfoText.printable(withoutPort(remoteAddress()));
  }

  /** Strips the port from {@code host:port} or {@code [ipv6]:port}. */
  public static String withoutPort(String socketAddress) {
    int colon = socketAddress.lastIndexOf(':');
    if (colon < 0) {
      return socketAddress;
    }
    return socketAddress.startsWith("[")
        ? socketAddress.substring(1, colon - 1)
        : socketAddress.substring(0, colon);
  }

  /** The address at which the replica serves clients. */
  public ReplicaOf announced() {
    return new ReplicaOf(address(), options.listeningPort());
  }

  /** The replica's name in the server log. */
  public String name() {
    return isServer() ? announced().text() : remoteAddress();
  }

  /** Whether the replica could accept writes if promoted, according to its last ACK. */
  public boolean isWritable() {
    return isWritable;
  }

  public void writable(boolean value) {
    isWritable = value;
  }

  /** How long commands waited for a consensus follower's executor, according to its last ACK. */
  public long queuedMillis() {
    return queuedMillis;
  }

  public void queuedMillis(long value) {
    queuedMillis = value;
  }

  /** Address and port of the peer's socket. */
  public String remoteAddress() {
    return client.connection() == null ? "" : client.connection().remoteAddress();
  }

  /**
   * Whether both connections come from one server. Valkey's second connection may lack the {@code
   * replica-announce-ip} of its first.
   */
  public boolean isSameServerAs(Replica other) {
    return name().equals(other.name())
        || (isServer()
            && options.listeningPort() == other.options.listeningPort()
            && withoutPort(remoteAddress()).equals(withoutPort(other.remoteAddress())));
  }

  /** Whether it could be promoted while it replays the writes after an old base. */
  public boolean needsCurrentBase() {
    return needsCurrentBase;
  }

  public void needsCurrentBase(boolean value) {
    needsCurrentBase = value;
  }

  /** Whether it is catching up in a way that a stock Sentinel would have ruled out. */
  public boolean replaysOldWrites() {
    return replaysOldWrites;
  }

  public void replaysOldWrites(boolean value) {
    replaysOldWrites = value;
  }

  /**
   * If this is the RDB connection of a dual-channel sync, returns the same replica's main
   * connection. Otherwise returns null.
   */
  public @Nullable Replica main() {
    return main;
  }

  /** Makes this the RDB connection of {@code replica}. */
  public void pairWith(Replica replica) {
    main = replica;
    replica.channel = this;
  }

  /** This replica's RDB connection, or null. */
  public @Nullable Replica channel() {
    return channel;
  }

  /** The last acknowledged replication offset. */
  public long ackOffset() {
    return ackOffset;
  }

  /** The time of the last ACK or other input, in Unix milliseconds. */
  public long ackMillis() {
    return ackMillis;
  }

  /** Seconds since the last contact; 0 until the replica is online. */
  public long lagSeconds(long nowMillis) {
    return state == State.ONLINE ? Math.max(0, (nowMillis - ackMillis) / 1000) : 0;
  }

  /** The last offset acknowledged as fsynced; -1 if none. */
  public long durableOffset() {
    return durableOffset;
  }

  /** Records an ACK. Offsets never decrease. */
  public void acknowledged(long offset, long durable, long nowMillis) {
    ackOffset = Math.max(ackOffset, offset);
    durableOffset = Math.max(durableOffset, durable);
    ackMillis = nowMillis;
    positionState = PositionState.KNOWN;
    offsetBeforeBase = -1;
    if (sender != null) {
      sender.acknowledged();
    }
  }

  /** Records that the replica is at this offset, and gets a later base first. */
  public void returnsFrom(long offset) {
    offsetBeforeBase = offset;
  }

  /** Whether it has yet to acknowledge a base that comes first. */
  public boolean isLoadingBaseFirst() {
    return offsetBeforeBase >= 0;
  }

  /** The offset from which the replica has yet to fetch the stream, or {@code NO_GAP}. */
  public long gapStart() {
    return gapStart;
  }

  public void gapStart(long offset) {
    gapStart = offset;
  }

  /** Whether the replica has acknowledged an offset on this connection. */
  public boolean isPositionKnown() {
    return positionState == PositionState.KNOWN;
  }

  /** Records the replication ID of the stream being sent. */
  public void follows(ReplicationId id) {
    followedId = id;
  }

  /**
   * Whether the peer is a real replica, and not a backup tool or a slot import. Only a real replica
   * announces a listening port.
   */
  public boolean isServer() {
    return options.hasPort();
  }

  /** Whether this is a Redis or Valkey server. */
  public boolean isStock() {
    return isServer() && !options.has(Capability.MILLRACE);
  }

  /** Whether this is a server that receives the stream. */
  public boolean isOnlineServer() {
    return isServer() && state == State.ONLINE;
  }

  /** Whether it counts as a copy of a write: only if a failover could promote it. */
  boolean isCopy() {
    return isOnlineServer() && !options.lacksData();
  }

  /**
   * Marks this connection as stale, because the replica seems to have reconnected. A later ACK on
   * this connection clears the mark.
   */
  void superseded() {
    positionState = PositionState.SUPERSEDED;
  }

  boolean isSuperseded() {
    return positionState == PositionState.SUPERSEDED;
  }

  /**
   * Returns the position from which the replica could partially resync if it disconnected now, or
   * null if there is none.
   */
  public @Nullable AbsentReplica position() {
    if (offsetBeforeBase >= 0) {
      // It may have loaded the base, and so may ask for any later offset.
      return positionAt(offsetBeforeBase, Long.MAX_VALUE);
    }
    return positionState == PositionState.UNKNOWN || state != State.ONLINE
        ? null
        : positionAt(ackOffset, Math.max(ackOffset, sender == null ? 0 : sender.sentOffset()));
  }

  private @Nullable AbsentReplica positionAt(long offset, long sent) {
    return followedId == null
        ? null
        : new AbsentReplica(
            new ReplicaOf(address(), isServer() ? options.listeningPort() : 0),
            followedId,
            offset,
            sent,
            ackMillis,
            Outlook.State.RESUMABLE,
            isStock(),
            gapStart);
  }

  /** As {@link #position}, but null for a tool, and for a connection that is stale. */
  public @Nullable AbsentReplica listedPosition() {
    return isServer() && !isSuperseded() ? position() : null;
  }

  /** The offset of the next byte to send; {@link Long#MAX_VALUE} until it is known. */
  public long sentOffset() {
    boolean isStarted =
        state != State.HANDSHAKE && state != State.WAIT_CHANNEL && state != State.WAIT_BASE;
    return sender != null && isStarted ? sender.sentOffset() : Long.MAX_VALUE;
  }

  /** The acknowledged offset, or the sent offset before the first ACK. */
  public long reachedOffset() {
    return isPositionKnown() ? ackOffset : sentOffset();
  }

  /**
   * Resets the replica's timeout if the replica has sent anything. Any input counts, because a
   * loading replica sends newlines instead of ACKs. Also resets the timeout while the replica waits
   * for or receives the RDB, because no input is expected then. Called once a second.
   */
  public void refreshTimeout(long nowMillis) {
    Connection connection = client.connection();
    long input = connection == null ? 0 : connection.bytesRead();
    boolean beingSent = state != State.ONLINE && state != State.WAIT_CHANNEL;
    if (beingSent || input != inputSeen) {
      resetTimeout(nowMillis);
    }
    inputSeen = input;
  }

  /** Resets the timeout without an ACK. */
  public void resetTimeout(long nowMillis) {
    ackMillis = nowMillis;
  }

  /** The replica's sender; null before PSYNC or SYNC. */
  public @Nullable ReplicaSender sender() {
    return sender;
  }

  /** When it was decided that the end of this connection does not make the replica absent. */
  long forgottenMillis() {
    return forgottenMillis;
  }

  void forgotten(long nowMillis) {
    forgottenMillis = nowMillis;
  }

  /** The audit entry for this replica's resync; null before PSYNC or SYNC. */
  public ResyncAudit.@Nullable Entry resync() {
    return resync;
  }

  public void resync(ResyncAudit.@Nullable Entry value) {
    this.resync = value;
  }

  /** Why this connection got +DUALCHANNELSYNC; null once the second one has asked for the RDB. */
  public @Nullable ResyncDecision pendingFullSync() {
    return pendingFullSync;
  }

  public void pendingFullSync(@Nullable ResyncDecision value) {
    pendingFullSync = value;
  }

  /**
   * Where the replica's stream is read from, for INFO: "backlog", "log" (the AOF), or "none" before
   * a sync.
   */
  public String source() {
    ReplicaSender from = sender;
    return from == null ? "none" : from.isFedFromMemory() ? "backlog" : "log";
  }

  public void sender(ReplicaSender value) {
    this.sender = value;
  }
}
