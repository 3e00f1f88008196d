package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.migration.UnsettledKeys;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Link;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotRange;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.config.ClusterSettings.EndpointType;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Slots;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The read-only CLUSTER subcommands.
 *
 * <p>Owned by: executor thread.
 */
final class ClusterQueries {
  private final Config config;
  private final Cluster cluster;
  private final Endpoints endpoints;
  private final Supplier<Slots> keys;
  private final ServerHost host;
  private final CommittedReplies committed;
  private final BooleanSupplier isLoading;

  /**
   * Creates the handlers.
   *
   * @param keys this node's keys by slot
   * @param host the server that runs this node
   * @param isLoading whether the start is still loading the dataset
   */
  ClusterQueries(
      Config config,
      Cluster cluster,
      Endpoints endpoints,
      Supplier<Slots> keys,
      ServerHost host,
      CommittedReplies committed,
      BooleanSupplier isLoading) {
    this.committed = committed;
    this.config = config;
    this.cluster = cluster;
    this.endpoints = endpoints;
    this.keys = keys;
    this.host = host;
    this.isLoading = isLoading;
  }

  /** The handler of a read-only subcommand; null for any other subcommand. */
  @Nullable CommandHandler handlerFor(String subcommand) {
    return switch (subcommand) {
      case "info" -> call -> text(call, info());
      case "nodes" ->
          call -> text(call, cluster.text().all(node -> endpoints.ipAndPort(node, call.client())));
      case "myid" -> call -> call.reply().bulk(cluster.nodes().self().id());
      case "myshardid" -> call -> call.reply().bulk(cluster.nodes().self().shardId());
      case "slot-stats" -> new SlotStats(cluster, host);
      case "slots" -> this::slots;
      case "shards" -> this::shards;
      case "links" -> this::links;
      case "replicas", "slaves" -> this::replicas;
      case "keyslot" ->
          call -> call.reply().integer(SlotHashing.slot(call.address(2), call.length(2)));
      case "countkeysinslot" -> this::countKeys;
      case "getkeysinslot" -> this::keysInSlot;
      case "count-failure-reports" ->
          call -> call.reply().integer(cluster.failureReports(node(call, 2)));
      case "help" -> help();
      default -> null;
    };
  }

  private static void text(Call call, String text) {
    call.reply().verbatim("txt", text.getBytes(StandardCharsets.ISO_8859_1));
  }

  private Node node(Call call, int argument) {
    Node node = cluster.nodes().find(call.text(argument));
    if (node == null) {
      throw new CommandError("ERR Unknown node " + call.text(argument));
    }
    return node;
  }

  private String info() {
    int assigned = 0;
    int failed = 0;
    int suspected = 0;
    for (Node node : cluster.nodes().all()) {
      int slots = cluster.slots().count(node);
      assigned += slots;
      failed += node.hasFailed() ? slots : 0;
      suspected += !node.hasFailed() && node.is(NodeFlag.SUSPECTED) ? slots : 0;
    }
    StringBuilder out = new StringBuilder();
    field(out, "cluster_state", cluster.isOk() ? "ok" : "fail");
    field(out, "cluster_slots_assigned", assigned);
    field(out, "cluster_slots_ok", assigned - failed - suspected);
    field(out, "cluster_slots_pfail", suspected);
    field(out, "cluster_slots_fail", failed);
    field(out, "cluster_known_nodes", cluster.nodes().all().size());
    field(out, "cluster_size", cluster.size());
    field(out, "cluster_current_epoch", cluster.currentEpoch());
    field(out, "cluster_my_epoch", cluster.nodes().self().configEpoch());
    traffic(out, "sent", cluster.traffic().sent());
    traffic(out, "received", cluster.traffic().received());
    field(out, "total_cluster_links_buffer_limit_exceeded", cluster.traffic().linksOverLimit());
    if (!cluster.fault().isEmpty()) {
      field(out, "cluster_fault", cluster.fault());
    }
    // Do not report a connected delayed replica as syncing, because it lags on purpose.
    if (cluster.awaitsFirstSync()
        && (config.replication.replApplyDelay.value() == 0 || !host.isLinkUp())) {
      field(out, "cluster_replica_syncing", 1);
    }
    return out.toString();
  }

  private static void field(StringBuilder out, String name, Object value) {
    out.append(name).append(':').append(value).append("\r\n");
  }

  private static void traffic(StringBuilder out, String which, Map<PacketType, Long> packets) {
    long all = 0;
    for (Map.Entry<PacketType, Long> type : packets.entrySet()) {
      field(out, "cluster_stats_messages_" + type.getKey().label() + "_" + which, type.getValue());
      all += type.getValue();
    }
    field(out, "cluster_stats_messages_" + which, all);
  }

  private void slots(Call call) {
    ReplyWriter reply = call.reply();
    int ranges = 0;
    reply.begin();
    for (int first = 0; first < SlotTable.SLOTS; ) {
      Node owner = cluster.slots().owner(first);
      int end = cluster.slots().endOfRange(first);
      if (owner != null) {
        range(call, first, end - 1, owner);
        ranges++;
      }
      first = end;
    }
    reply.endArray(ranges);
  }

  private void range(Call call, int first, int last, Node master) {
    List<Node> replicas = master.replicas();
    int available = 0;
    for (Node replica : replicas) {
      available += isAvailable(replica) ? 1 : 0;
    }
    call.reply().array(3L + available);
    call.reply().integer(first);
    call.reply().integer(last);
    endpoint(call, master);
    for (Node replica : replicas) {
      if (isAvailable(replica)) {
        endpoint(call, replica);
      }
    }
  }

  /** Whether a replica has completed a sync, and is neither hidden nor failed. */
  private boolean isAvailable(Node replica) {
    return !replica.hasFailed() && offset(replica) != 0;
  }

  private long offset(Node node) {
    // Offset 0 keeps clients from sending reads to a replica.
    if (!node.is(NodeFlag.MYSELF)) {
      return node.isHidden() ? 0 : node.offset();
    }
    return node.isReplica() && (isLoading.getAsBoolean() || host.isHidden()) ? 0 : host.offset();
  }

  private void endpoint(Call call, Node node) {
    ReplyWriter reply = call.reply();
    EndpointType preferred = config.cluster.preferredEndpointType.value();
    reply.array(4);
    if (preferred == EndpointType.UNKNOWN_ENDPOINT) {
      reply.nullBulk();
    } else {
      reply.bulk(endpoints.host(node, call.client()));
    }
    reply.integer(endpoints.port(node, call.client()));
    reply.bulk(node.id());
    boolean ip = preferred != EndpointType.IP;
    boolean hostname = preferred != EndpointType.HOSTNAME && !node.hostname().isEmpty();
    reply.map((ip ? 1 : 0) + (hostname ? 1 : 0));
    if (ip) {
      reply.bulk("ip");
      reply.bulk(endpoints.ip(node, call.client()));
    }
    if (hostname) {
      reply.bulk("hostname");
      reply.bulk(node.hostname());
    }
  }

  private void shards(Call call) {
    ReplyWriter reply = call.reply();
    List<Node> masters = cluster.nodes().all().stream().filter(Node::isMaster).toList();
    reply.array(masters.size());
    for (Node master : masters) {
      List<SlotRange> ranges = SlotRange.of(cluster.slots().of(master));
      reply.map(2);
      reply.bulk("slots");
      reply.array(2L * ranges.size());
      for (SlotRange range : ranges) {
        reply.integer(range.first());
        reply.integer(range.last());
      }
      reply.bulk("nodes");
      reply.array(1 + master.replicas().size());
      shardNode(call, master);
      master.replicas().forEach(replica -> shardNode(call, replica));
    }
  }

  private void shardNode(Call call, Node node) {
    ReplyWriter reply = call.reply();
    int plainPort = endpoints.port(node, false);
    int tlsPort = endpoints.port(node, true);
    boolean tls = tlsPort != 0;
    int fields = 6 + (plainPort != 0 ? 1 : 0) + (tls ? 1 : 0) + (node.hostname().isEmpty() ? 0 : 1);
    reply.map(fields);
    reply.bulk("id");
    reply.bulk(node.id());
    if (plainPort != 0) {
      reply.bulk("port");
      reply.integer(plainPort);
    }
    if (tls) {
      reply.bulk("tls-port");
      reply.integer(tlsPort);
    }
    reply.bulk("ip");
    reply.bulk(endpoints.ip(node, call.client()));
    reply.bulk("endpoint");
    reply.bulk(endpoints.host(node, call.client()));
    if (!node.hostname().isEmpty()) {
      reply.bulk("hostname");
      reply.bulk(node.hostname());
    }
    reply.bulk("role");
    reply.bulk(node.isReplica() ? "replica" : "master");
    reply.bulk("replication-offset");
    reply.integer(offset(node));
    reply.bulk("health");
    boolean loading = node.isReplica() && offset(node) == 0;
    reply.bulk(node.hasFailed() ? "fail" : loading ? "loading" : "online");
  }

  private void links(Call call) {
    ReplyWriter reply = call.reply();
    reply.begin();
    int count = 0;
    for (Node node : cluster.nodes().all()) {
      count += link(reply, node, node.outbound()) + link(reply, node, node.inbound());
    }
    reply.endArray(count);
  }

  private static int link(ReplyWriter reply, Node node, @Nullable Link link) {
    if (link == null) {
      return 0;
    }
    long unsent = link.unsentBytes();
    reply.map(6);
    reply.bulk("direction");
    reply.bulk(link.direction().label());
    reply.bulk("node");
    reply.bulk(node.id());
    reply.bulk("create-time");
    reply.integer(link.createdMillis());
    reply.bulk("events");
    reply.bulk(unsent > 0 ? "rw" : "r");
    reply.bulk("send-buffer-allocated");
    reply.integer(unsent);
    reply.bulk("send-buffer-used");
    reply.integer(unsent);
    return 1;
  }

  private void replicas(Call call) {
    Node master = node(call, 2);
    Client client = call.client();
    if (master.isReplica()) {
      throw new CommandError("ERR The specified node is not a master");
    }
    call.reply().array(master.replicas().size());
    for (Node replica : master.replicas()) {
      call.reply().bulk(cluster.text().line(replica, endpoints.ipAndPort(replica, client)));
    }
  }

  private void countKeys(Call call) {
    long slot = call.longArgument(2);
    if (slot < 0 || slot >= SlotTable.SLOTS) {
      throw new CommandError("ERR Invalid slot");
    }
    call.reply().integer(keysIn((int) slot, call));
  }

  /** A resharding tool closes a slot that has no keys left, so their removal must be committed. */
  private long keysIn(int slot, Call call) {
    if (cluster.slots().isOpen(slot) || cluster.releases().isUnclaimed(slot)) {
      committed.hold(call.client());
    }
    call.keyspace().recentChanges().readAll();
    return host.keys(slot);
  }

  private void keysInSlot(Call call) {
    long slot = call.longArgument(2);
    long wanted = call.longArgument(3);
    if (slot < 0 || slot >= SlotTable.SLOTS || wanted < 0) {
      throw new CommandError("ERR Invalid slot or number of keys");
    }
    long shown = Math.min(wanted, keysIn((int) slot, call));
    call.reply().array(shown);
    // Deleted keys are among these, so that the next MIGRATE deletes their copies on the target.
    UnsettledKeys unsettled = host.unsettled();
    List<byte[]> first = unsettled.of((int) slot);
    first.stream().limit(shown).forEach(call.reply()::bulk);
    long[] left = {shown - first.size()};
    keys.get()
        .forEachUpTo(
            (int) slot,
            Math.min(shown, keys.get().keys((int) slot)),
            entry -> {
              long address = Entry.keyAddress(entry);
              int length = Entry.keyLength(entry);
              boolean isListed =
                  !first.isEmpty() && unsettled.contains((int) slot, Memory.bytes(address, length));
              if (!isListed && left[0]-- > 0) {
                call.reply().bulk(address, length);
              }
            });
  }

  private static CommandHandler help() {
    return HelpText.of(
        "CLUSTER",
        "ADDSLOTS <slot> [<slot> ...]",
        "    Assign these slots to this node.",
        "ADDSLOTSRANGE <first slot> <last slot> [<first slot> <last slot> ...]",
        "    The same, for ranges of slots.",
        "BUMPEPOCH",
        "    Increment the config epoch, so that this node's slot claims are the newest.",
        "COUNT-FAILURE-REPORTS <node-id>",
        "    Return the number of masters that report the node as failing.",
        "COUNTKEYSINSLOT <slot>",
        "    Return the number of keys in a slot on this node.",
        "DELSLOTS <slot> [<slot> ...]",
        "    Mark these slots as unassigned in this node's view.",
        "DELSLOTSRANGE <first slot> <last slot> [<first slot> <last slot> ...]",
        "    The same, for ranges of slots.",
        "FAILOVER [FORCE|TAKEOVER]",
        "    Promote this replica to master.",
        "FLUSHSLOTS",
        "    Unassign all of this node's slots.",
        "FORGET <node-id>",
        "    Remove a node, and do not add it again for one minute.",
        "GETKEYSINSLOT <slot> <count>",
        "    Return up to that many keys of a slot.",
        "INFO",
        "    Return the state of the cluster.",
        "KEYSLOT <key>",
        "    Return the hash slot of a key.",
        "LINKS",
        "    Return the cluster bus links to other nodes.",
        "MEET <ip> <port> [<bus-port>]",
        "    Join a node, and the nodes it knows, into this cluster.",
        "MYID",
        "    Return this node's ID.",
        "MYSHARDID",
        "    Return the ID of this node's shard.",
        "NODES",
        "    Return all nodes, one per line: ID, address, flags, master, ping, pong, epoch,"
            + " link, slots.",
        "REPLICAS <node-id>",
        "    Return the replicas of a master.",
        "REPLICATE <node-id>",
        "    Make this node a replica of that master.",
        "RESET [HARD|SOFT]",
        "    Reset this node's cluster state; HARD also generates a new node ID.",
        "SAVECONFIG",
        "    Save the cluster config file.",
        "SET-CONFIG-EPOCH <epoch>",
        "    Set the config epoch of a new node.",
        "SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|NODE <node-id>|STABLE)",
        "    Set a slot's owner or migration state.",
        "SHARDS",
        "    Return the shards: masters with their replicas and slots.",
        "SLOT-STATS (SLOTSRANGE <first slot> <last slot>|ORDERBY KEY-COUNT [LIMIT <n>] [ASC|DESC])",
        "    Count the keys of each slot of this shard.",
        "SLOTS",
        "    Return which nodes serve which slots.");
  }
}
