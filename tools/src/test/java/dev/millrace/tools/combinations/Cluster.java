package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.Replies;
import dev.millrace.tools.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A cluster of three masters with one replica each, the smallest that supports automatic failover.
 */
class Cluster extends Deployment {
  private static final int SLOTS = 16_384;

  /**
   * The node ID of each server. A server that loses its volume also loses its ID, but we still need
   * that ID for CLUSTER FORGET.
   */
  private final Map<Server, String> ids = new HashMap<>();

  private final List<String> forgottenIds = new ArrayList<>();

  Cluster(Site site) {
    super(site);
  }

  @Override
  void start() throws Exception {
    startShards(3);
  }

  final void startShards(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      Shard shard = newShard("shard" + i);
      startNode(shard);
      startNode(shard);
    }

    List<Server> masters = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Server master = firstMaster(shards.get(i));
      master.run("CLUSTER", "ADDSLOTSRANGE", i * SLOTS / count, (i + 1) * SLOTS / count - 1);

      masters.add(master);
    }
    masters.forEach(master -> meet(master, masters.getFirst()));
    for (int i = 0; i < count; i++) {
      join(shards.get(i).others(masters.get(i)).getFirst(), masters.get(i));
    }
  }

  Server firstMaster(Shard shard) {
    Server node = shard.nodes().getFirst();
    Waits.until(node + " runs", () -> node.run("PING"));
    return node;
  }

  private Server startNode(Shard shard) throws IOException {
    return startNode(
        shard,
        node -> {
          List<String> lines = new ArrayList<>(directives(shard));
          lines.addAll(
              List.of("cluster-enabled yes", "cluster-node-timeout " + FAILURE_TIMEOUT_MILLIS));
          if (site.plan.has(Feature.HOST_NAMES)) {
            lines.addAll(
                List.of(
                    "cluster-announce-ip " + node.host,
                    "cluster-announce-hostname " + node.host,
                    "cluster-preferred-endpoint-type hostname"));
          }
          return lines;
        });
  }

  List<String> directives(Shard shard) {
    return List.of("shutdown-on-sigterm failover");
  }

  private void meet(Server node, Server known) {
    Waits.until(node + " runs", () -> ids.put(node, node.run("CLUSTER", "MYID")));
    if (node != known) {
      known.run("CLUSTER", "MEET", "127.0.0.1", node.port);
    }
  }

  @Override
  final void addNode(Shard shard) throws IOException {
    Server master = shard.master();
    join(startNode(shard), master);
  }

  private void join(Server node, Server master) {
    meet(node, master);
    follow(node, master);
  }

  void follow(Server node, Server master) {
    Waits.until(node + " follows " + master, () -> node.run("CLUSTER", "REPLICATE", id(master)));
  }

  @Override
  final void removeNode(Shard shard, Server replica) throws Exception {
    super.removeNode(shard, replica);
    forget(replica);
  }

  private void forget(Server gone) {
    forgottenIds.add(id(gone));
    forgetEverywhere(id(gone));
  }

  /** Sends CLUSTER FORGET to all nodes. Some may already have forgotten the ID through gossip. */
  private void forgetEverywhere(String id) {
    for (Server node : nodes()) {
      Waits.until(
          node + " has forgotten " + id,
          () ->
              assertThat(RespClient.render(node.client().call("CLUSTER", "FORGET", id)))
                  .containsAnyOf("OK", "Unknown node"));
    }
  }

  /**
   * Starts a node from a restored volume. Its old nodes.conf may list nodes that have since been
   * removed, so this method sends CLUSTER FORGET for them again.
   */
  @Override
  final void startRestored(Server node) throws IOException {
    node.start();
    Waits.until(node + " runs", () -> node.run("CLUSTER", "MYID"));
    forgottenIds.forEach(this::forgetEverywhere);
  }

  @Override
  final void startEmpty(Shard shard, Server node) throws IOException {
    node.start();
    awaitSuccessor(shard, node);
    Server master = shard.others(node).getFirst();
    Waits.until(
        "all nodes know the master",
        () -> {
          for (Server other : nodes()) {
            if (other != node) {
              assertThat(other.run("CLUSTER", "NODES"))
                  .containsPattern(id(master) + " \\S+ \\S*master.* connected \\d");
            }
          }
        });
    forget(node);
    join(node, master);
  }

  @Override
  void failOver(Shard shard) {
    Server replica = shard.others(shard.master()).getLast();
    replica.run("CLUSTER", "FAILOVER");
  }

  @Override
  void assertAgreement() {
    Set<Set<String>> views = new HashSet<>();
    for (Server node : nodes()) {
      assertThat(node.run("CLUSTER", "INFO")).as("%s", node).contains("cluster_state:ok");
      String view = node.run("CLUSTER", "NODES");
      assertThat(view)
          .as("%s", node)
          .hasLineCount(nodes().size())
          .doesNotContain(",fail", "handshake", "noaddr", "disconnected", "[");
      // Keep only each node's ID, role, master and slots.
      views.add(
          view.lines()
              .map(line -> line.replaceAll(" \\S+ (myself,)?(\\S+ \\S+) .* connected", " $2"))
              .collect(Collectors.toSet()));
    }
    assertThat(views).hasSize(1);
  }

  final String id(Server node) {
    return Objects.requireNonNull(ids.get(node));
  }

  final Shard ownerOf(int slot) {
    return shards.stream()
        .filter(shard -> !shard.master().run("CLUSTER", "COUNTKEYSINSLOT", slot).equals("0"))
        .collect(
            Collectors.collectingAndThen(
                Collectors.toList(),
                owners -> {
                  assertThat(owners).as("the shards with keys of slot %d", slot).hasSize(1);
                  return owners.getFirst();
                }));
  }

  /**
   * Moves a slot to the given shard by atomic slot migration. Calls {@code halfway} after the keys
   * are copied but before the slot changes owner.
   *
   * <p>The migration cannot finish without the target shard's replica, so suspending that replica
   * holds it at this point. The target master is also suspended during the callback, so that it
   * falls behind the source master.
   */
  final void importSlot(int slot, Shard shard, Runnable halfway) throws Exception {
    Server target = shard.master();
    ServerProcess replica = shard.others(target).getFirst().process();
    replica.pause();
    try {
      target.run("CLUSTER", "MIGRATION", "IMPORT", slot, slot);
      Waits.until(
          "the import has copied the keys",
          () ->
              assertThat(target.run("CLUSTER", "MIGRATION", "STATUS", "ALL"))
                  .contains("following"));
      target.process().pause();
      halfway.run();
    } finally {
      target.process().resume();
      replica.resume();
    }
    Waits.until(
        "the import has completed",
        () -> {
          assertThat(target.run("CLUSTER", "MIGRATION", "STATUS", "ALL"))
              .contains("completed")
              .doesNotContain("copying", "following", "taking-over", "failed");
          assertThat(ownerOf(slot)).isEqualTo(shard);
        });
  }

  /** Moves a slot key by key, as {@code redis-cli --cluster reshard} does. */
  final void migrateSlot(int slot, Shard shard, Runnable halfway) {
    Shard owner = ownerOf(slot);
    Server source = owner.master();
    Server target = shard.master();
    target.run("CLUSTER", "SETSLOT", slot, "IMPORTING", id(source));
    source.run("CLUSTER", "SETSLOT", slot, "MIGRATING", id(target));
    migrateKeys(slot, source, target);
    halfway.run();
    finishMigration(slot, owner.master(), shard.master());
  }

  private void finishMigration(int slot, Server source, Server target) {
    while (!source.run("CLUSTER", "COUNTKEYSINSLOT", slot).equals("0")) {
      migrateKeys(slot, source, target);
    }
    for (Server master : List.of(target, source)) {
      master.run("CLUSTER", "SETSLOT", slot, "NODE", id(target));
    }
  }

  private void migrateKeys(int slot, Server source, Server target) {
    List<Object> command =
        new ArrayList<>(
            List.of("MIGRATE", target.host, target.port, "", 0, RespClient.TIMEOUT_MILLIS));
    command.addAll(
        List.of("AUTH2", site.access.name(Access.User.ADMIN), site.access.password(), "KEYS"));
    command.addAll(
        Replies.list(source.client().call("CLUSTER", "GETKEYSINSLOT", slot, Writer.KEYS / 2)));
    source.run(command.toArray());
  }
}
