package dev.millrace.engine.cluster.simulation;

import static dev.millrace.engine.simulation.InvariantViolation.unless;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.simulation.machine.World;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Scenarios in which a different node, or a node with older data, appears at a known address. */
final class Replacements extends Run {
  /** The nodes of one shard, with the master first. */
  private final List<Member> shard = new ArrayList<>();

  private final Member master;
  private final List<Member> replicas;

  Replacements(World world) {
    super(world);
    cluster.sleep(8_000); // Replicas may still migrate to masters that have none.
    cluster.awaitAgreement();
    master = cluster.where(node -> node.id().equals(nodes.getLast().self().master())).getFirst();
    replicas = cluster.replicasOf(master);
    shard.add(master);
    shard.addAll(replicas);
  }

  /** Restarts some or all nodes, at each other's addresses or at new ones. */
  void shuffleAddresses() {
    List<Member> moving = shuffled(nodes).subList(0, draw.between(2, nodes.size()));
    List<String> addresses = new ArrayList<>(moving.stream().map(Member::ip).toList());
    for (int i = draw.between(0, addresses.size() - 1); i > 0; i--) {
      addresses.set(i, cluster.freeAddress());
    }
    shuffled(moving).forEach(node -> move(node, addresses.removeLast()));
    startWithin(draw.oneIn(2) ? 100 : 10_000, moving);
    cluster.awaitAgreement();
  }

  /** Two nodes swap addresses and all others get new ones, so every saved address is wrong. */
  void exchangeAddresses() {
    Member one = nodes.get(0);
    Member other = nodes.get(1);
    String first = one.ip();
    move(one, other.ip());
    move(other, first);
    nodes.stream().skip(2).forEach(node -> move(node, cluster.freeAddress()));
    startWithin(draw.oneIn(2) ? 100 : 10_000, List.of(one, other));
    cluster.await(
        "the two have not found each other",
        () ->
            one.view().row(other.id()).ip().equals(other.ip())
                && other.view().row(one.id()).ip().equals(one.ip()));
    startWithin(draw.oneIn(2) ? 100 : 10_000, nodes);
    cluster.awaitAgreement();
  }

  /** A master restarts at once with an empty volume, and therefore with a new ID. */
  void loseVolume() {
    String id = master.id();
    String key = write(master);
    master.restore(null);
    startWithin(0, List.of(master));
    if (draw.oneIn(2)) {
      operator.meet(master, nodes.getLast());
    }
    cluster.awaitAgreement(cluster.except(master), cluster.recoveryMillis());
    operator.forget(id);
    operator.meet(master, nodes.getLast());
    requireServed(key);
  }

  void restoreShard() {
    String newest = restoreFromBeforeFailover();
    startWithin(400, shard);
    requireServed(newest);
  }

  /** The former master stays down, although it may have the newest data. */
  void restoreShardWithoutItsFormerMaster() {
    restoreFromBeforeFailover();
    startWithin(400, replicas);
    awaitRemedy(cluster.where(node -> !shard.contains(node)), "TAKEOVER");
    operator.order(replicas.getFirst(), "FAILOVER TAKEOVER");
    cluster.awaitAgreement(cluster.except(master), cluster.recoveryMillis());
  }

  /** Restores snapshots of different ages, and returns a key that only the newest has. */
  private String restoreFromBeforeFailover() {
    Map<Member, SimulatedDisk> volumes = new LinkedHashMap<>();
    String newest = "";
    for (Member node : shuffled(shard)) {
      newest = write(master);
      volumes.put(node, node.service.disk.snapshot());
    }
    failOverTo(replicas.getFirst());
    volumes.forEach(Member::restore);
    return newest;
  }

  /** A restored master writes more than it has lost before its replicas start. */
  void restoreMasterBeforeItsReplicas() {
    SimulatedDisk volume = master.service.disk.snapshot();
    String lost = write(master);
    replicas.forEach(replica -> replica.service.kill());
    master.restore(volume);
    master.service.start();
    String fresh = write(master, "x".repeat(10_000));
    startWithin(draw.oneIn(2) ? 100 : 10_000, replicas);
    cluster.sleep(cluster.recoveryMillis());
    unless(master.has(fresh), "%s has lost its new writes", master);
    awaitRemedy(replicas, "FAILOVER FORCE");
    for (Member replica : replicas) {
      unless(replica.has(lost), "%s has rolled back", replica);
      unless(replica.text("CLUSTER INFO").contains("cluster_state:fail"), "%s is ok", replica);
    }
    if (draw.oneIn(2)) {
      operator.order(replicas.getFirst(), "FAILOVER FORCE");
      requireServed(lost);
    } else {
      replicas.forEach(replica -> operator.replicate(replica, master));
      requireServed(fresh);
    }
  }

  void restoreFromBeforeSlotMove() {
    Member source = otherOwners().getFirst();
    String key = operator.newKey(source.self().slots());
    Map<Member, SimulatedDisk> volumes = new LinkedHashMap<>();
    shard.forEach(node -> volumes.put(node, node.service.disk.snapshot()));
    unless(operator.migrate(key, source, master), "the migration has failed");
    requireServed(key);
    volumes.forEach(Member::restore);
    startWithin(0, shard);
    awaitRemedy(nodes, "--cluster fix");
    for (Member node : nodes) {
      unless(
          node.call("GET " + key).toString().contains("CLUSTERDOWN"),
          "%s redirects clients in a loop",
          node);
    }
    // As redis-cli --cluster fix does.
    int slot = Writers.slotOf(key);
    List.of("DELSLOTS " + slot, "ADDSLOTS " + slot, "BUMPEPOCH")
        .forEach(step -> operator.order(master, step));
    cluster.awaitAgreement();
  }

  /** A master returns as the replica of a node that has since moved to another shard. */
  void restoreAfterTheFormerMasterHasLeft() {
    Member restored = replicas.getFirst();
    String key = write(master);
    SimulatedDisk volume = restored.service.disk.snapshot();
    failOverTo(restored);
    shard.stream()
        .filter(node -> node != restored)
        .forEach(node -> operator.replicate(node, otherOwners().getFirst()));
    cluster.awaitAgreement();
    cluster.sleep(3_000);
    failOverTo(master);
    String elsewhere = write(master);
    restored.restore(volume);
    restored.service.start();
    cluster.sleep(cluster.recoveryMillis());
    unless(restored.has(key), "%s has lost its data", restored);
    awaitRemedy(List.of(restored), "TAKEOVER");
    operator.order(restored, "FAILOVER TAKEOVER");
    requireServed(key);
    requireServed(elsewhere);
  }

  /**
   * Two masters bump their epochs to the same value. One is replaced before it notices, and hears
   * first from the other when it returns.
   */
  void returnIntoAnEpochCollision() {
    List<Member> others = otherOwners().stream().sorted(Comparator.comparing(Member::id)).toList();
    operator.order(others.getFirst(), "BUMPEPOCH");
    cluster.awaitAgreement();
    faults.partition(List.of(master), nodes, 400);
    operator.order(master, "BUMPEPOCH");
    operator.order(others.getLast(), "BUMPEPOCH");
    cluster.sleep(300);
    master.service.kill();
    cluster.awaitAgreement(cluster.except(master), cluster.recoveryMillis());
    cluster.sleep(3_000);
    String key =
        write(cluster.owners().stream().filter(replicas::contains).findAny().orElseThrow());
    faults.partition(List.of(master), cluster.except(others.getLast()), 700);
    master.service.start();
    requireServed(key);
  }

  /** Adds a removed node while CLUSTER FORGET still bans its ID, and watches beyond that ban. */
  void addRemovedNode() {
    operator.remove(replicas.getLast());
    cluster.sleep(draw.between(100, Deployment.BAN_MILLIS / 4));
    operator.meet(replicas.getLast(), nodes.getFirst());
    cluster.awaitAgreement(nodes, 10_000 + cluster.nodeTimeout);
    for (int left = Deployment.BAN_MILLIS + 10_000; left > 0; left -= 1_000) {
      cluster.sleep(1_000);
      cluster.awaitAgreement(nodes, 0);
    }
  }

  void forgetRunningNode() {
    String id = replicas.getLast().id();
    operator.forget(id);
    cluster.sleep(Deployment.BAN_MILLIS + cluster.nodeTimeout + 15_000);
    unless(
        cluster.where(node -> node.view().knows(id)).size() == 1,
        "a forgotten node has joined again");
  }

  private List<Member> otherOwners() {
    return cluster.where(node -> node.self().hasSlots() && !shard.contains(node));
  }

  private void failOverTo(Member replica) {
    operator.order(replica, "FAILOVER");
    cluster.await(replica + " is not promoted", () -> replica.self().isMaster());
    cluster.awaitAgreement();
  }

  private void awaitRemedy(List<Member> reporters, String remedy) {
    cluster.await(
        reporters + " do not all name " + remedy,
        () ->
            reporters.stream()
                .map(node -> node.text("CLUSTER INFO"))
                .allMatch(info ->
                    info.contains(remedy)
                        && !(cluster.requiresFullCoverage && info.contains("cluster_state:ok"))));
  }

  /** Writes a new key, and gives the replicas time to store it. */
  private String write(Member owner) {
    return write(owner, "1");
  }

  private String write(Member owner, String value) {
    String key = operator.newKey(owner.self().slots());
    cluster.await(
        owner + " refuses writes",
        () -> owner.call("SET " + key + " " + value) instanceof Reply.Status);
    cluster.sleep(500);
    return key;
  }

  private void requireServed(String key) {
    cluster.awaitAgreement();
    unless(
        cluster.where(node -> !node.text("GET " + key).isEmpty()).size() == 1,
        "no master serves %s",
        key);
  }

  private static void move(Member node, String address) {
    node.service.kill();
    node.service.host.moveTo(address);
  }

  private void startWithin(int millis, List<Member> stopped) {
    stopped.forEach(node -> cluster.after(draw.between(0, millis), node.service::start));
    stopped.forEach(node -> cluster.await(node + " is not ready", node.service::isReady));
  }

  private List<Member> shuffled(List<Member> members) {
    List<Member> copy = new ArrayList<>(members);
    Collections.shuffle(copy, draw.random());
    return copy;
  }
}
