package dev.millrace.engine.replication.attached;

import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.transfer.GrowingBase;
import dev.millrace.engine.admin.info.InfoText;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a replica has announced and asked for in its handshake, and what it can therefore be sent.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplicaOptions {
  /**
   * What a replica asks the master to send. If the replica's REPLCONF options conflict, a later
   * constant of this enum overrides an earlier one.
   */
  public enum Request {
    DATASET_AND_STREAM,
    /** {@code REPLCONF sync-less}: the stream only. A full sync sends an empty RDB. */
    STREAM_ONLY,
    /** {@code REPLCONF rdb-only}: the RDB only, without the stream. */
    DATASET_ONLY,
    /**
     * {@code REPLCONF rdb-channel}: the RDB for a replica that gets the stream on another
     * connection.
     */
    DATASET_FOR_ANOTHER;

    public boolean hasStream() {
      return this == DATASET_AND_STREAM || this == STREAM_ONLY;
    }
  }

  /** Which part of the dataset to send. */
  public enum Part {
    ALL,
    FUNCTIONS,
    NOTHING
  }

  private static final int PORT_MAX = 65_535;

  private int listeningPort;
  private String announcedAddress = "";
  private boolean valkeyFormat;
  private String nodeName = "";
  private final Set<Capability> capabilities = EnumSet.noneOf(Capability.class);
  private Request request = Request.DATASET_AND_STREAM;
  private Part wantedPart = Part.ALL;
  private @Nullable BasePart partialBase;
  private @Nullable BaseFirstTerms baseFirst;
  private boolean wantsOnlyBase;
  private boolean acknowledges = true;

  /** The replica's announced client port, or 0. */
  public int listeningPort() {
    return listeningPort;
  }

  public void listeningPort(int port) {
    this.listeningPort = port;
  }

  public void announcedAddress(String address) {
    this.announcedAddress = InfoText.printable(address);
  }

  /** The announced host; empty if there is none. */
  String announcedAddress() {
    return announcedAddress;
  }

  /** The replica's consensus node name; empty if it is not a consensus node. */
  public String nodeName() {
    return nodeName;
  }

  public void nodeName(String name) {
    this.nodeName = name;
  }

  public boolean has(Capability capability) {
    return capabilities.contains(capability);
  }

  /** Records a capability; unknown ones are ignored. */
  public void addCapability(String label) {
    Capability capability = Capability.named(label);
    if (capability != null) {
      capabilities.add(capability);
    }
  }

  public Request request() {
    return request;
  }

  /** Turns a REPLCONF option such as {@code rdb-only} on or off. */
  public void request(Request option, boolean isOn) {
    if (isOn && option.compareTo(request) > 0) {
      request = option;
    } else if (!isOn && option == request) {
      request = Request.DATASET_AND_STREAM;
    }
  }

  /** Records the Valkey version that the replica announced. */
  public void valkeyVersion(String version) {
    valkeyFormat = version.matches("(9|[1-9][0-9]+)\\..*");
  }

  /** Valkey announces its version only on its main connection. */
  public void takeVersionOf(ReplicaOptions main) {
    valkeyFormat = main.valkeyFormat;
  }

  /** Whether the replica runs Valkey 9 or later, which has its own RDB format. */
  public boolean readsValkeyFormat() {
    return valkeyFormat && !has(Capability.MILLRACE);
  }

  /**
   * Whether the replica can resume an interrupted RDB transfer. An RDB converted to Valkey's format
   * cannot be resumed.
   */
  public boolean resumesBases() {
    return has(Capability.RESUME_BASE) && !readsValkeyFormat();
  }

  /** Whether this base may be sent before its length is known. */
  public boolean accepts(GrowingBase base) {
    // The stream follows an EOF marker only after an ACK.
    if (!has(Capability.EOF) || !acknowledges) {
      return false;
    }
    if (readsValkeyFormat()) {
      return !base.hasExpiringFields();
    }
    // Without a trailer, a Millrace peer needs the length to resume and to plan its load.
    return resumesBases() ? has(Capability.BASE_TRAILER) : !has(Capability.MILLRACE);
  }

  /**
   * Whether this connection requested an RDB with all keys. In a dual-channel sync, this is true
   * only for the main connection, although the second connection carries the RDB.
   */
  public boolean wantsWholeDataset() {
    return (request == Request.DATASET_AND_STREAM || request == Request.DATASET_ONLY)
        && wantedPart == Part.ALL;
  }

  /** The partial snapshot that the replica kept from an interrupted full sync, or null. */
  public @Nullable BasePart partialBase() {
    return partialBase;
  }

  public void partialBase(BasePart part) {
    this.partialBase = part;
  }

  /** Null unless the replica may take a base first. */
  public @Nullable BaseFirstTerms baseFirst() {
    return baseFirst;
  }

  public void baseFirst(@Nullable BaseFirstTerms terms) {
    this.baseFirst = terms;
  }

  /** See {@link BaseFirstTerms#ONLY_OPTION}. */
  public boolean wantsOnlyBase() {
    return wantsOnlyBase;
  }

  public void wantsOnlyBase(boolean value) {
    this.wantsOnlyBase = value;
  }

  /** The part of the dataset requested by an RDB-only connection. */
  public Part wantedPart() {
    return wantedPart;
  }

  public void wantedPart(Part value) {
    this.wantedPart = value;
  }

  /** Whether the replica sends REPLCONF ACK. False if it connected with legacy SYNC. */
  public boolean acknowledges() {
    return acknowledges;
  }

  public void neverAcknowledges() {
    this.acknowledges = false;
  }

  /** Whether its dataset lacks writes on purpose, by a delay or {@code repl-sync-less}. */
  public boolean lacksData() {
    return has(Capability.DELAYED) || request == Request.STREAM_ONLY;
  }

  boolean hasPort() {
    return listeningPort > 0 && listeningPort <= PORT_MAX;
  }
}
