package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.EnumSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine of one cluster node: it tracks the other nodes and runs the cluster protocol.
 *
 * <p>Owned by: executor thread. As a result, slot ownership never changes during a write, and a
 * stalled server stops replying to PINGs.
 */
public final class Cluster {
  private static final Logger LOG = LoggerFactory.getLogger(Cluster.class);

  private final World world;
  private final ClusterView known;
  private final NodesText text;
  private final Traffic traffic = new Traffic();
  private final DurableState durable;
  private final Sender sender;
  private final Condition condition;
  private final Failures failures;
  private final Claims claims;
  private final Changes changes;
  private final DeliveryReceipts echoes;
  private final EpochCollision collision;
  private final OwnerConfirmations confirmations;
  private final FormerLeaders formerLeaders;
  private final Handoffs handoffs;
  private final RecordKeeper keeper;
  private final RecordAdoption adoption;
  private final SlotRequests requests;
  private final SlotReleases releases;
  private final PeerRecords peerRecords;
  private final Probes probes;
  private final PacketHandler packetHandler;
  private final Rounds rounds;
  private long changesSeen;

  /** The last content of nodes.conf that had nothing uncommitted. */
  private String committedFile = "";

  private @Nullable PacketType droppedType;

  /** Creates a node whose state is empty until {@link #begin}. */
  public Cluster(World world, Host host, Settings settings) {
    this.world = world;
    known = new ClusterView(world, host);
    text = new NodesText(known, settings.busUsesTls());
    durable = new DurableState(world, this::file);
    sender = new Sender(world, host, settings, known, durable, traffic);
    condition = new Condition(world, settings, known, sender);
    failures = new Failures(world, settings, known, sender, durable);
    echoes = new DeliveryReceipts(known, sender);
    collision = new EpochCollision(world, settings, known, sender, durable);
    handoffs = new Handoffs(world, host, known, sender, durable);
    confirmations = new OwnerConfirmations(known, sender, echoes);
    formerLeaders = new FormerLeaders(host, known, sender, durable);
    Handover handover = new Handover(world, host, sender);
    Roles roles = new Roles(host, known, sender, durable, condition, handover);
    claims = new Claims(host, settings, known, roles, sender, durable);
    keeper = new RecordKeeper(world, known, sender, durable, formerLeaders);
    adoption = new RecordAdoption(world, host, known, roles, durable, keeper);
    requests = new SlotRequests(world, host, known, sender, durable, keeper);
    releases = new SlotReleases(host, known, durable, keeper, handoffs);
    peerRecords = new PeerRecords(host, known, durable, requests, releases);
    Votes votes = new Votes(world, settings, known, sender, durable);
    Candidacy candidacy =
        new Candidacy(world, host, settings, known, sender, durable, handover, roles, failures);
    SlotChanges slotChanges = new SlotChanges(host, settings, known, roles, sender, durable);
    changes =
        new Changes(world, host, settings, known, roles, handover, candidacy, durable, slotChanges);
    probes = new Probes(world, settings, known);
    packetHandler =
        new PacketHandler(
            world,
            host,
            settings,
            known,
            new PacketHandler.Handlers(
                failures, roles, claims, votes, candidacy, handover, echoes, collision),
            sender,
            durable);
    rounds =
        new Rounds(
            settings,
            known,
            durable,
            new Heartbeats(world, settings, known, sender, traffic, failures),
            roles,
            handover,
            candidacy,
            new ReplicaMigration(world, settings, known, condition, roles));
  }

  /**
   * Loads the state from nodes.conf, or starts as a new node.
   *
   * @param file the file's content; empty if it does not exist yet
   * @throws NodesFileException if the content is invalid
   */
  public void begin(String file) throws NodesFileException {
    if (!file.isBlank()) {
      known.isFileOfEarlierRelease = true;
      text.read(file, world);
      committedFile = file;
      probes.restartedFrom(known.self().address());
      LOG.info("Node configuration loaded, I'm {}", known.self());
      return;
    }
    Node self =
        new Node(RandomId.next(world), EnumSet.of(NodeFlag.MYSELF, NodeFlag.MASTER), world.now());
    known.nodes.self(self);
    known.nodes.add(self);
    LOG.info("No cluster configuration found, I'm {}", self.id());
    durable.saveBeforeSending();
  }

  private String file() {
    if (keeper.isCommitted() || committedFile.isEmpty()) {
      committedFile = text.file();
    }
    return text.withCurrentEpochs(committedFile);
  }

  /** Called once the dataset is loaded; the node then takes part in the cluster. */
  public void dataLoaded() {
    claims.compareWithKeys();
    updateAndSave();
  }

  /** Called ten times a second. */
  public void tick() {
    rounds.next();
    echoes.advance();
    collision.advance();
    confirmations.advance();
    handoffs.tick();
    peerRecords.tick();
    requests.tick();
    formerLeaders.tick();
    keeper.changed();
    probes.next();
    condition.tick();
    updateAndSave();
  }

  /** Refreshes the address, flags and profile that this node announces. */
  public void settingsChanged() {
    rounds.updateSelf();
  }

  /** Creates the link for an inbound connection. */
  public Link accepted(Connection connection) {
    return Link.from(connection, world);
  }

  /** Sends the first PING or MEET once an outbound connection is established. */
  public void opened(Link link) {
    Node node = link.node();
    if (link.isClosed() || node == null) {
      return;
    }
    sender.ping(link, node.is(NodeFlag.TO_MEET) ? PacketType.MEET : PacketType.PING);
    node.set(NodeFlag.TO_MEET, false);
    updateAndSave();
  }

  /** Called when a connection is lost or could not be established. */
  public void lost(Link link) {
    link.close();
  }

  /** Processes an incoming packet. */
  public void received(Link link, Packet packet) {
    if (probes.owns(link)) {
      probes.onReply(link, packet.header().sender());
    } else if (packet.type() == PacketType.HANDOVER && handoffs.isActive()) {
      handoffs.postpone(() -> received(link, packet));
    } else if (!link.isClosed() && packet.type() != droppedType) {
      traffic.received(packet.type());
      peerRecords.received(packet, () -> packetHandler.handle(link, packet));
      handoffs.onPacket(packet.header());
      updateAndSave();
    }
  }

  /**
   * Handles a packet while a script is busy. Replies to a PING, so that peers do not consider this
   * node dead. The PING's content is ignored, because the next PING carries the same information.
   *
   * @return false if the packet must go to {@link #received} after the script
   */
  public boolean receivedDuringScript(Link link, Packet packet) {
    if (link.isClosed() || packet.type() == droppedType) {
      return true;
    }
    switch (packet.type()) {
      case PING -> sender.pong(link);
      case PUBLISH, PUBLISH_TO_SHARD -> packetHandler.handle(link, packet);
      // Ignore a manual failover request. Replying now would report an offset that does not include
      // the script's writes. Replying after the script would be too late, because the replica times
      // out.
      case HANDOVER -> LOG.warn("Ignoring a manual failover request: a script is busy");
      default -> {
        return false;
      }
    }
    traffic.received(packet.type());
    return true;
  }

  /** Drops incoming packets of this type, or none if null. For tests. */
  public void dropPackets(@Nullable PacketType type) {
    droppedType = type;
  }

  /** Re-evaluates the cluster state and saves nodes.conf if anything has changed. */
  public void updateAndSave() {
    if (changesSeen != durable.changes()) {
      changesSeen = durable.changes();
      condition.evaluate();
    }
    durable.run();
  }

  /** Forwards a Pub/Sub message to the nodes that may have subscribers. */
  public void publish(Body.Message message, boolean toShard) {
    sender.publish(message, toShard);
  }

  public Nodes nodes() {
    return known.nodes;
  }

  public SlotTable slots() {
    return known.slots;
  }

  public MasterData masterData() {
    return known.masterData;
  }

  /**
   * Returns the handler that transfers slot ownership at the end of an atomic migration. Call
   * {@link #updateAndSave} after using it.
   */
  public Handoffs handoffs() {
    return handoffs;
  }

  public RecordKeeper recordKeeper() {
    return keeper;
  }

  public RecordAdoption adoption() {
    return adoption;
  }

  public StoredRecord storedRecord() {
    return known.stored;
  }

  public SlotRequests requests() {
    return requests;
  }

  public SlotReleases releases() {
    return releases;
  }

  /** The slots that this node's master is migrating key by key. */
  public OpenSlots openSlots() {
    return known.openSlots;
  }

  /**
   * The atomic slot imports in progress on this replica's master, if that is a Redis or Valkey
   * server.
   */
  public MasterImports masterImports() {
    return known.masterImports;
  }

  public NodesText text() {
    return text;
  }

  public Traffic traffic() {
    return traffic;
  }

  /** Configuration changes requested by users. Call {@link #updateAndSave} after making one. */
  public Changes changes() {
    return changes;
  }

  /** Whether the cluster state is ok from this node's point of view. */
  public boolean isOk() {
    return condition.isOk();
  }

  /**
   * Describes a fault that may need an operator, with its remedy; empty if there is none. The text
   * contains no colon, because client libraries split CLUSTER INFO lines at every colon.
   */
  public String fault() {
    return condition.fault();
  }

  /** Whether a redirect can succeed: the owner has an address and still serves the slot. */
  public boolean isAvailable(int slot, Node owner) {
    return known.isAvailable(slot, owner);
  }

  /** Whether this is a replica that has yet to catch up with its master for the first time. */
  public boolean awaitsFirstSync() {
    return known.self().isReplica() && !known.firstSync.isDone();
  }

  public long currentEpoch() {
    return known.currentEpoch;
  }

  /** How many masters have slots. */
  public int size() {
    return known.size;
  }

  /**
   * Runs a callback once the given master's shard is certain to keep its slots, even if that master
   * crashes.
   *
   * <p>If the master is demoted or changes its config epoch first, the callback runs without that
   * guarantee. The callback must therefore check which node owns the slots now.
   */
  public void whenOwnershipConfirmed(Node owner, Runnable then) {
    confirmations.whenConfirmed(owner, then);
  }

  public FormerLeaders formerLeaders() {
    return formerLeaders;
  }

  /** The number of failure reports about a node. */
  public int failureReports(Node node) {
    return failures.failureReports(node);
  }
}
