package dev.millrace.engine.consensus.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.consensus.simulation.ModelVoter;
import dev.millrace.engine.consensus.voter.VoterPlugin;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A cluster whose shards share their voters, as its operator sees it. */
final class Shards {
  static final int SLOTS = 16384;
  static final int TIMEOUT_MILLIS = 500;

  /** Covers a restarted node's wait for absent members, and the backoff of a dismissed follower. */
  private static final Duration RECOVERY = Duration.ofSeconds(90);

  final World world;
  final List<Shard> all = new ArrayList<>();
  final Service voter;
  final ModelVoter register;
  private final List<String> directives;
  private final Map<Service, String> ids = new HashMap<>();
  private final Set<Service> bypassed = new LinkedHashSet<>();

  Shards(World world, int nodeTimeoutMillis, String... more) {
    this.world = world;
    voter = new Service(world, "voter", Mode.VOTER, List.of());
    register = new ModelVoter(world, _ -> {}, Shard.addressOf(voter));
    voter.host.plugins(plugin -> plugin instanceof VoterPlugin ? register : plugin);
    directives =
        Stream.concat(
                Stream.of(
                    "appendonly yes",
                    "save \"\"",
                    "cluster-enabled yes",
                    "cluster-node-timeout " + nodeTimeoutMillis),
                Stream.of(more))
            .toList();
  }

  /** Installs a shard with voters, whose first node will lead. */
  Shard add(String name, int size) {
    Shard shard = install(name, size);
    shard.nodes().forEach(node -> joinGroup(node, name));
    return shard;
  }

  void joinGroup(Service node, String name) {
    Stream<String> group =
        Stream.of(
            "consensus-voters " + Shard.addressOf(voter),
            "consensus-group " + name,
            "consensus-timeout " + TIMEOUT_MILLIS);
    node.configure(Stream.concat(directives.stream(), group).toList());
  }

  /** Installs a single master without voters. On the cluster bus it acts as a stock one does. */
  Shard addPlain(String name) {
    return install(name, 1);
  }

  /** Starts a replica without voters, which acts as a stock one does, and is in no shard here. */
  Service startPlainReplica(String name, Service master) {
    Service node = new Service(world, name, Mode.STANDALONE, directives);
    node.start();
    await(() -> text(node, "CLUSTER MYID").isEmpty() ? name + " has not started" : null);
    nodes().forEach(member -> meet(member, /* other= */ node));
    await(() ->
        order(node, "CLUSTER REPLICATE " + idOf(master)) instanceof Reply.Failure(String error)
            ? error
            : null);
    world.sleep(Duration.ofSeconds(5));
    return node;
  }

  private Shard install(String name, int size) {
    List<Service> nodes =
        IntStream.rangeClosed(1, size)
            .mapToObj(number -> new Service(world, name + number, Mode.STANDALONE, directives))
            .toList();
    for (Service node : nodes) {
      node.onLogLine(line -> {
        if (line.contains("A restarted node was elected while this one was away")) {
          bypassed.add(node);
        }
      });
    }
    Shard shard = new Shard(name, nodes, register);
    all.add(shard);
    return shard;
  }

  /** Starts all nodes, and divides the slots among the first {@code owners} shards. */
  void create(int owners) throws Exception {
    voter.start();
    all.forEach(shard -> shard.leader().start());
    for (Shard shard : all) {
      Shard first = new Shard(shard.name(), List.of(shard.leader()), register);
      world.await(shard + " has a leader", RECOVERY, first::isWhole);
    }
    nodes().forEach(Service::start);
    for (int i = 0; i < all.size(); i++) {
      Service leader = all.get(i).leader();
      require(leader, "CLUSTER SET-CONFIG-EPOCH " + (i + 1));
      if (i < owners) {
        require(
            leader,
            "CLUSTER ADDSLOTSRANGE %d %d"
                .formatted(i * SLOTS / owners, (i + 1) * SLOTS / owners - 1));
      }
    }
    all.stream().skip(1).forEach(shard -> meet(shard.leader(), all.getFirst().leader()));
    awaitHealthy();
  }

  void meet(Service node, Service other) {
    require(node, "CLUSTER MEET " + other.host.address() + " " + Host.PORT);
  }

  List<Service> nodes() {
    return all.stream().flatMap(shard -> shard.nodes().stream()).toList();
  }

  Service at(String address) {
    return nodes().stream()
        .filter(node -> Shard.addressOf(node).equals(address))
        .findFirst()
        .orElseThrow();
  }

  /** The node's ID in the cluster, as it reported it when the cluster was last healthy. */
  String idOf(Service node) {
    return Objects.requireNonNull(ids.get(node));
  }

  /** The shard whose leader lists the slot as its own. Call while the cluster is healthy. */
  Shard ownerOf(int slot) {
    return all.stream()
        .filter(shard -> Row.own(text(shard.leader(), "CLUSTER NODES")).slots().get(slot))
        .findFirst()
        .orElseThrow();
  }

  Reply order(Service node, String command) {
    Reply reply = node.call(command.split(" ", -1));
    world.trace("--- " + node + ": " + command + ": " + reply);
    return reply;
  }

  void require(Service node, String command) {
    assertThat(order(node, command))
        .as("%s: %s", node, command)
        .isNotInstanceOf(Reply.Failure.class);
  }

  static String text(Service node, String command) {
    return node.call(command.split(" ", -1)) instanceof Reply.Text(String text) ? text : "";
  }

  /** Waits until all nodes are in sync and agree that each slot belongs to one leader. */
  void awaitHealthy() {
    await(() -> {
      replaceBypassedNodes();
      return problem();
    });
  }

  /**
   * Follows the runbook "All nodes were down" for a node that keeps its unacknowledged writes,
   * because it returned after an election had stopped waiting for it.
   */
  private void replaceBypassedNodes() {
    for (Service node : List.copyOf(bypassed)) {
      node.wipe();
      bypassed.remove(node);
      nodes().stream()
          .filter(other -> other != node)
          .forEach(other -> order(other, "CLUSTER FORGET " + idOf(node)));
      node.start();
    }
  }

  /** Waits until the check names no problem. */
  void await(Supplier<@Nullable String> check) {
    long endNanos = world.nanos() + RECOVERY.toNanos();
    for (String problem = check.get(); problem != null; problem = check.get()) {
      assertThat(world.nanos()).as("still, after %s: %s", RECOVERY, problem).isLessThan(endNanos);
      world.sleep(Duration.ofMillis(250));
    }
  }

  private @Nullable String problem() {
    for (Shard shard : all) {
      if (!shard.isWhole()) {
        return shard + " is not in sync";
      }
    }
    Map<String, Row> truth = new HashMap<>();
    Map<Service, String> views = new LinkedHashMap<>();
    for (Service node : nodes()) {
      String info = text(node, "CLUSTER INFO");
      String view = text(node, "CLUSTER NODES");
      if (!info.contains("cluster_state:ok") || info.contains("cluster_fault") || view.isEmpty()) {
        return node + " does not find the cluster ok:\n" + view;
      }
      Row own = Row.own(view);
      views.put(node, view);
      truth.put(own.id(), own);
      ids.put(node, own.id());
    }
    for (Shard shard : all) {
      for (Service node : shard.nodes()) {
        String master = node == shard.leader() ? "-" : idOf(shard.leader());
        if (!Objects.requireNonNull(truth.get(idOf(node))).master().equals(master)) {
          return node + " has the wrong role:\n" + views.get(node);
        }
      }
    }
    return views.entrySet().stream()
        .filter(each -> !Row.all(each.getValue()).equals(Set.copyOf(truth.values())))
        .map(each -> each.getKey() + " disagrees:\n" + each.getValue() + "with " + views)
        .findFirst()
        .orElse(null);
  }

  /** What all nodes must agree on in one line of CLUSTER NODES. */
  private record Row(String id, String master, boolean isFailing, BitSet slots) {
    static Set<Row> all(String view) {
      return view.lines().map(Row::of).collect(Collectors.toSet());
    }

    static Row own(String view) {
      return of(view.lines().filter(line -> line.contains("myself")).findFirst().orElseThrow());
    }

    static Row of(String line) {
      String[] words = line.split(" ", -1);
      BitSet slots = new BitSet();
      for (int i = 8; i < words.length && !words[i].startsWith("["); i++) {
        String[] range = words[i].split("-", -1);
        slots.set(Integer.parseInt(range[0]), Integer.parseInt(range[range.length - 1]) + 1);
      }
      return new Row(words[0], words[3], words[2].contains("fail"), slots);
    }
  }
}
