package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Gossip;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.cluster.wire.Profile;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A test fixture that wires up the cluster components of one node. The other nodes run no code: the
 * test supplies their messages. Tests refer to each node by a single letter.
 */
final class Member implements Settings {
  static final long TIMEOUT_MILLIS = 1_000;
  static final long BAN_SECONDS = 90;

  final FakeWorld world = new FakeWorld();
  final FakeHost host = new FakeHost();
  final ClusterView known = new ClusterView(world, host);
  final DurableState durable = new DurableState(world, new NodesText(known, false)::file);
  final Sender sender = new Sender(world, host, this, known, durable, new Traffic());
  final Failures failures = new Failures(world, this, known, sender, durable);
  final Condition condition = new Condition(world, this, known, sender);
  final Handover handover = new Handover(world, host, sender);
  final Roles roles = new Roles(host, known, sender, durable, condition, handover);
  final Claims claims = new Claims(host, this, known, roles, sender, durable);
  final Votes votes = new Votes(world, this, known, sender, durable);
  final Candidacy candidacy =
      new Candidacy(world, host, this, known, sender, durable, handover, roles, failures);
  final DeliveryReceipts echoes = new DeliveryReceipts(known, sender);
  final EpochCollision collision = new EpochCollision(world, this, known, sender, durable);
  final SlotChanges slotChanges = new SlotChanges(host, this, known, roles, sender, durable);
  final Changes changes =
      new Changes(world, host, this, known, roles, handover, candidacy, durable, slotChanges);
  final PacketHandler packetHandler =
      new PacketHandler(
          world,
          host,
          this,
          known,
          new PacketHandler.Handlers(
              failures, roles, claims, votes, candidacy, handover, echoes, collision),
          sender,
          durable);
  final ReplicaMigration migration = new ReplicaMigration(world, this, known, condition, roles);
  final Node self;
  private final Map<Node, FakeWorld.Wire> wires = new HashMap<>();

  /** Creates a master without slots. */
  Member(String name) {
    self = new Node(id(name), EnumSet.of(NodeFlag.MYSELF, NodeFlag.MASTER), world.now());
    known.nodes.self(self);
    known.nodes.add(self);
  }

  /** Returns the state that a restart would load from this node's nodes.conf. */
  ClusterView restarted() throws NodesFileException {
    ClusterView read = new ClusterView(world, host);
    new NodesText(read, false).read(new NodesText(known, false).file(), world);
    return read;
  }

  static String id(String name) {
    return name.repeat(40);
  }

  /** Adds a master with the given config epoch and slots. */
  Node master(String name, long epoch, int... slots) {
    Node node = node(name, NodeFlag.MASTER);
    assign(node, epoch, slots);
    return node;
  }

  /** Assigns a config epoch and slots to a master. */
  void assign(Node master, long epoch, int... slots) {
    master.configEpoch = epoch;
    known.observeEpoch(epoch);
    IntStream.of(slots).forEach(slot -> known.slots.assign(slot, master));
    known.countMasters();
  }

  /** Adds a replica of {@code master}. */
  Node replica(String name, Node master) {
    Node node = node(name, NodeFlag.REPLICA);
    node.setMaster(master);
    return node;
  }

  private Node node(String name, NodeFlag role) {
    Node node = new Node(id(name), Set.of(role), world.now());
    node.address(new Address("10.0.0." + (int) name.charAt(0), 6379, 0, 16379));
    node.outbound(Link.to(node, world));
    wires.put(node, world.wires.getLast());
    known.nodes.add(node);
    return node;
  }

  /** The types of the packets sent to a node, oldest first. */
  List<PacketType> sentTo(Node node) {
    return wire(node).sent.stream().map(Packet::type).toList();
  }

  /** The last packet sent to a node. */
  Packet lastTo(Node node) {
    return wire(node).sent.getLast();
  }

  private FakeWorld.Wire wire(Node node) {
    return requireNonNull(wires.get(node));
  }

  /** Builds the header of a replica's vote request. */
  static Header voteRequest(Node candidate, long epoch, boolean forced) {
    return header(candidate, epoch, forced);
  }

  /** Delivers a PONG with one gossip entry. */
  void receivePong(Node from, Gossip gossip) {
    Header header = header(from, known.currentEpoch, false);
    Body body = new Body.Nodes(List.of(gossip), "");
    Link link = requireNonNull(from.outbound());
    packetHandler.handle(link, new Packet(PacketType.PONG, header, body));
  }

  /**
   * Delivers a PONG with the given config epoch, in which {@code from} reports that it is a replica
   * of {@code master}.
   */
  void receiveReplicaPong(Node from, Node master, long configEpoch, int... slots) {
    Header header =
        new Header(
            from.id(),
            master.id(),
            Set.of(NodeFlag.REPLICA),
            from.address(),
            known.currentEpoch,
            configEpoch,
            0,
            slots(slots),
            true,
            false,
            false,
            false);
    Body body = new Body.Nodes(List.of(), "");
    packetHandler.handle(
        requireNonNull(from.outbound()), new Packet(PacketType.PONG, header, body));
  }

  private static Header header(Node from, long epoch, boolean forced) {
    Node shard = from.shard();
    return new Header(
        from.id(),
        shard == from ? "" : shard.id(),
        from.flags,
        from.address(),
        epoch,
        shard.configEpoch,
        0,
        shard.slots,
        true,
        false,
        forced,
        false);
  }

  static BitSet slots(int... slots) {
    BitSet set = new BitSet();
    IntStream.of(slots).forEach(set::set);
    return set;
  }

  @Override
  public long blacklistTtl() {
    return BAN_SECONDS;
  }

  @Override
  public long nodeTimeout() {
    return TIMEOUT_MILLIS;
  }

  @Override
  public long replicaValidityFactor() {
    return 10;
  }

  @Override
  public long migrationBarrier() {
    return 1;
  }

  @Override
  public boolean hasChangeStream() {
    return host.hasChangeStream;
  }

  @Override
  public boolean allowReplicaMigration() {
    return true;
  }

  @Override
  public boolean replicaNoFailover() {
    return false;
  }

  @Override
  public boolean requireFullCoverage() {
    return false;
  }

  @Override
  public long linkSendbufLimit() {
    return 0;
  }

  @Override
  public long replicaPingPeriod() {
    return 10_000;
  }

  @Override
  public Address announced() {
    return new Address("", 6379, 0, 16379);
  }

  @Override
  public Profile profile() {
    return Profile.NONE;
  }

  @Override
  public boolean busUsesTls() {
    return false;
  }

  @Override
  public long queuedBytesMax() {
    return 1 << 20;
  }
}
