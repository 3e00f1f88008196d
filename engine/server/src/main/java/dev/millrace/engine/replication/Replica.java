package dev.millrace.engine.replication;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.Connection;
import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the executor knows of one replica: how it introduced itself, where it stands, what it has
 * acknowledged.
 *
 * <p>Owned by: executor thread.
 */
public final class Replica {
  /** Where a replica stands, by the words of INFO. */
  public enum State {
    /** It has not asked for the stream yet. */
    HANDSHAKE("handshake"),
    /**
     * It was told to fetch the base by a second connection; the stream begins when it asks there.
     */
    WAIT_CHANNEL("wait_bgsave"),
    /** It waits for a base to be written. */
    WAIT_BASE("wait_bgsave"),
    /** The base is being sent. */
    SEND_BASE("send_bulk"),
    /** The base is being sent by its second connection, and the stream by this one. */
    SEND_BASE_AND_STREAM("send_bulk_and_stream"),
    /** It follows the stream, from files or from memory. */
    ONLINE("online");

    private final String word;

    State(String word) {
      this.word = word;
    }

    /** The state as INFO and ROLE write it. */
    public String word() {
      return word;
    }
  }

  /** What a connection has asked for. Of several requests, the one declared last here applies. */
  enum Request {
    DATASET_AND_STREAM,
    /** {@code sync-less}: an empty dataset in place of a full sync. */
    STREAM_ONLY,
    /** {@code rdb-only}: a base, and no stream after it. */
    DATASET_ONLY,
    /** {@code rdb-channel}: the base for a replica that gets the stream on another connection. */
    DATASET_FOR_ANOTHER;

    boolean hasStream() {
      return this == DATASET_AND_STREAM || this == STREAM_ONLY;
    }
  }

  /** What of a dataset is sent. */
  enum Part {
    ALL,
    FUNCTIONS,
    NOTHING
  }

  private static final int PORT_MAX = 65_535;
  private static final Pattern UNPRINTABLE = Pattern.compile("[^!-~]|[,=]");

  private final Client client;
  private State state = State.HANDSHAKE;
  private int listeningPort;
  private String announcedAddress = "";
  private boolean valkeyFormat;
  private String nodeName = "";
  private final Set<Capability> capabilities = EnumSet.noneOf(Capability.class);
  private Request request = Request.DATASET_AND_STREAM;
  private Part wantedPart = Part.ALL;
  private @Nullable BasePart heldPart;
  private @Nullable Replica main;
  private @Nullable Replica channel;
  private boolean acknowledges = true;
  private @Nullable ReplicationId followedId;
  private boolean isPositionKnown;
  private boolean isWritable = true;
  private long ackOffset;
  private long durableOffset = -1;
  private long ackMillis;
  private long inputSeen;
  private @Nullable ReplicaSender sender;
  private ResyncAudit.@Nullable Entry resync;

  Replica(Client client) {
    this.client = client;
  }

  public Client client() {
    return client;
  }

  public State state() {
    return state;
  }

  void state(State value) {
    this.state = value;
  }

  /** The port it serves its own clients on, as it said, or 0. */
  public int listeningPort() {
    return listeningPort;
  }

  void listeningPort(int port) {
    this.listeningPort = port;
  }

  void announcedAddress(String address) {
    this.announcedAddress = printable(address);
  }

  /**
   * An address with {@code ?} for each character that would end a field or a line of INFO or of the
   * server log. No host name or IP address has one.
   */
  static String printable(String address) {
    return UNPRINTABLE.matcher(address).replaceAll("?");
  }

  /** The name it gave itself among nodes that agree on who leads; empty for others. */
  public String nodeName() {
    return nodeName;
  }

  void nodeName(String name) {
    this.nodeName = name;
  }

  /** The address it announced, else the one it connects from, without the port. */
  public String address() {
    if (!announcedAddress.isEmpty()) {
      return announcedAddress;
    }
    return printable(withoutPort(remoteAddress()));
  }

  /** The address in an address with a port, where IPv6 stands in brackets. */
  static String withoutPort(String socketAddress) {
    int colon = socketAddress.lastIndexOf(':');
    if (colon < 0) {
      return socketAddress;
    }
    return socketAddress.startsWith("[")
        ? socketAddress.substring(1, colon - 1)
        : socketAddress.substring(0, colon);
  }

  /** Where it serves clients of its own. */
  public ReplicaOf announced() {
    return new ReplicaOf(address(), listeningPort);
  }

  /** What the server log calls it. */
  String name() {
    return isServer() ? announced().text() : remoteAddress();
  }

  /** Whether it could accept writes if it were promoted, by its last acknowledgement. */
  boolean isWritable() {
    return isWritable;
  }

  void writable(boolean value) {
    isWritable = value;
  }

  /** Address and port of the peer's socket. */
  public String remoteAddress() {
    return client.connection() == null ? "" : client.connection().remoteAddress();
  }

  boolean has(Capability capability) {
    return capabilities.contains(capability);
  }

  /** Notes a capability; one that is unknown is ignored. */
  void announce(String word) {
    Capability capability = Capability.named(word);
    if (capability != null) {
      capabilities.add(capability);
    }
  }

  Request request() {
    return request;
  }

  /** Notes a REPLCONF option that makes a request or withdraws it. */
  void request(Request option, boolean isOn) {
    if (isOn && option.compareTo(request) > 0) {
      request = option;
    } else if (!isOn && option == request) {
      request = Request.DATASET_AND_STREAM;
    }
  }

  /** Notes the Valkey version that it announced. */
  void valkeyVersion(String version) {
    valkeyFormat = version.matches("(9|[1-9][0-9]+)\\..*");
  }

  /** Whether it runs Valkey 9 or later, which has its own RDB format. */
  boolean readsValkeyFormat() {
    return valkeyFormat && !has(Capability.MILLRACE);
  }

  /** Whether it is told the identity of its base. One that is converted for Valkey has none. */
  boolean resumesBases() {
    return has(Capability.RESUME_BASE) && !readsValkeyFormat();
  }

  /** Whether it has asked for all keys, and for itself. */
  boolean wantsWholeDataset() {
    return (request == Request.DATASET_AND_STREAM || request == Request.DATASET_ONLY)
        && wantedPart == Part.ALL;
  }

  /** The part of a base that it holds from an earlier connection, or null. */
  @Nullable BasePart heldPart() {
    return heldPart;
  }

  void heldPart(BasePart part) {
    this.heldPart = part;
  }

  /** What it wants of the dataset it is sent alone. */
  Part wantedPart() {
    return wantedPart;
  }

  void wantedPart(Part value) {
    this.wantedPart = value;
  }

  /**
   * The replica whose second connection this is, which is sent a base and nothing else, or null.
   */
  @Nullable Replica main() {
    return main;
  }

  /** This is the second connection of {@code replica}. */
  void secondOf(Replica replica) {
    main = replica;
    replica.channel = this;
  }

  /** The second connection that has asked for the base, or null. */
  @Nullable Replica channel() {
    return channel;
  }

  /** False for a replica of the old SYNC, which never sends REPLCONF ACK. */
  public boolean acknowledges() {
    return acknowledges;
  }

  void neverAcknowledges() {
    this.acknowledges = false;
  }

  /** The replication offset it last said to have applied. */
  public long ackOffset() {
    return ackOffset;
  }

  /** When it last said so, in milliseconds since the epoch. */
  public long ackMillis() {
    return ackMillis;
  }

  /** For how long it was not heard of; 0 until it has been sent the dataset. */
  public long lagSeconds(long nowMillis) {
    return state == State.ONLINE ? Math.max(0, (nowMillis - ackMillis) / 1000) : 0;
  }

  /** The replication offset up to which it last said to have its log on disk; -1 before. */
  public long durableOffset() {
    return durableOffset;
  }

  /** Notes an acknowledgement; an offset never goes back. */
  void acknowledged(long offset, long durable, long nowMillis) {
    ackOffset = Math.max(ackOffset, offset);
    durableOffset = Math.max(durableOffset, durable);
    ackMillis = nowMillis;
    isPositionKnown = true;
    if (sender != null) {
      sender.acknowledged();
    }
  }

  /** Whether it has acknowledged an offset on this connection. */
  boolean isPositionKnown() {
    return isPositionKnown;
  }

  /** It is sent the stream of this history. */
  void follows(ReplicationId id) {
    followedId = id;
  }

  /** Whether it is a server. Backup tools and slot imports announce no port. */
  public boolean isServer() {
    return listeningPort > 0 && listeningPort <= PORT_MAX;
  }

  /** It seems to have returned by another connection; wrongly, if it acknowledges again here. */
  void superseded() {
    isPositionKnown = false;
  }

  /** What is to be remembered if its link ends now; null when it has nothing to resume from. */
  @Nullable AbsentReplica position() {
    if (!isPositionKnown || state != State.ONLINE || followedId == null) {
      return null;
    }
    long sent = Math.max(ackOffset, sender == null ? 0 : sender.sentOffset());
    return new AbsentReplica(
        new ReplicaOf(address(), isServer() ? listeningPort : 0),
        followedId,
        ackOffset,
        sent,
        ackMillis,
        Outlook.State.RESUMABLE);
  }

  /** The next byte of the stream to be sent; {@link Long#MAX_VALUE} until that is settled. */
  long sentOffset() {
    boolean isStarted =
        state != State.HANDSHAKE && state != State.WAIT_CHANNEL && state != State.WAIT_BASE;
    return sender != null && isStarted ? sender.sentOffset() : Long.MAX_VALUE;
  }

  /** What it has acknowledged; before its first acknowledgement, what it was sent. */
  long reachedOffset() {
    return isPositionKnown ? ackOffset : sentOffset();
  }

  /**
   * Once a second: notes whether it gave a sign of life, for which any byte will do, for one that
   * loads a dataset sends empty lines. It need not before it has been sent one.
   */
  void listen(long nowMillis) {
    Connection connection = client.connection();
    long input = connection == null ? 0 : connection.bytesRead();
    boolean beingSent = state != State.ONLINE && state != State.WAIT_CHANNEL;
    if (beingSent || input != inputSeen) {
      heardOf(nowMillis);
    }
    inputSeen = input;
  }

  /** Starts its clock without an acknowledgement. */
  void heardOf(long nowMillis) {
    ackMillis = nowMillis;
  }

  /** What sends it the stream; null before it asked. */
  @Nullable ReplicaSender sender() {
    return sender;
  }

  /** How it was brought up to date; null before it asked. */
  ResyncAudit.@Nullable Entry resync() {
    return resync;
  }

  void resync(ResyncAudit.@Nullable Entry value) {
    this.resync = value;
  }

  /** Where it is sent the stream from at the moment: backlog or log; none before it asked. */
  public String source() {
    ReplicaSender from = sender;
    return from == null ? "none" : from.isFedFromMemory() ? "backlog" : "log";
  }

  void sender(ReplicaSender value) {
    this.sender = value;
  }
}
