package dev.millrace.engine.changes;

import static dev.millrace.engine.changes.Node.KEY;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.changes.Node.Change;
import dev.millrace.engine.simulation.machine.BaseBreak;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the change stream of a replica that has loaded its master's base first. */
@Tag("slow")
class ChangesAfterBaseFirstTest {
  private static final int MISSED_WRITES = 300;

  /** A master, and a replica that has the change {@link #lastSeen}. */
  private static final class Pair {
    final SimulatedServer master = node();
    final SimulatedServer replica = node();
    final String lastSeen;

    Pair() {
      replica.follow(master);
      master.client().text("SET", "old", 1);
      replica.awaitOffset(master);
      sleepMillis(100);
      lastSeen = changes(replica, "0").getLast().id();
    }

    void leave() {
      replica.awaitOffset(master);
      sleepMillis(1500);
      replica.beginToFollow(SimulatedServer.NOWHERE);
    }

    void write() {
      for (int i = 0; i < MISSED_WRITES; i++) {
        master.client().text("SELECT", i % 3);
        master.client().text("SET", "key:" + i % 20, "v".repeat(1000) + i);
        sleepMillis(20);
      }
    }

    void miss() {
      leave();
      write();
      rewrite(master);
    }

    /** Returns when the replica is current, and needs many seconds for the gap. */
    void beginToFetch() {
      replica.routeTo(master).bandwidth(20_000);
      replica.follow(master);
      replica.awaitEqual(master);
      assertThat(state(replica)).isEqualTo("fetching");
    }

    void awaitJoin() {
      eventually(() -> state(replica).equals("none"));
      assertThat(replica.log()).doesNotContain("Cannot serve", "Cannot read", "restart from");
    }

    void createGroup(String name) {
      assertThat(master.client().text("XGROUP", "CREATE", KEY, name, "$")).isEqualTo("OK");
    }

    List<Change> deliver(String group) {
      return Node.changes(
          master.client().call("XREADGROUP", "GROUP", group, "c", "STREAMS", KEY, ">"));
    }

    void consume(String group) {
      deliver(group).forEach(change -> master.client().text("XACK", KEY, group, change.id()));
    }

    void awaitSameGroups() {
      eventually(() -> groups(replica).equals(groups(master)));
    }
  }

  private static SimulatedServer node() {
    return SimulatedServer.start(
        "change-stream-key " + KEY,
        "appendonly yes",
        "appendfsync always",
        "repl-skip-replay always",
        "repl-backlog-size 16kb",
        "aof-segment-size 64kb");
  }

  private static void rewrite(SimulatedServer server) {
    int before = server.log().length();
    eventually(() -> server.client().wire("BGREWRITEAOF").startsWith("+"));
    eventually(() -> server.log().substring(before).contains("wrote an AOF base"));
  }

  private static String state(SimulatedServer replica) {
    return replica.infoField("replication", "repl_skip_state");
  }

  private static List<Change> changes(SimulatedServer server, String after) {
    return Node.changes(server.client().call("XREAD", "STREAMS", KEY, after));
  }

  private static List<String> withoutTimes(List<Change> changes) {
    return changes.stream()
        .map(change -> change.id() + " " + change.field("db") + " " + change.command())
        .toList();
  }

  private static String groups(SimulatedServer server) {
    return server.client().text("XINFO", "GROUPS", KEY).replaceAll("lag, [^\\]]*", "");
  }

  private static String obstacle(SimulatedServer replica) {
    return replica.info("replication").getOrDefault("replica_write_obstacle", "");
  }

  private static List<Change> awaitChanges(RespClient reader) {
    eventually(reader::hasInput);
    return Node.changes(reader.read());
  }

  @Test
  @Simulated
  void aBlockedReaderWaitsForTheGapAndGetsTheMastersChangesAndTimes() {
    Pair pair = new Pair();
    pair.miss();
    pair.master.routeTo(pair.replica).stall();
    pair.replica.beginToFollow(pair.master.address());
    try (RespClient reader = pair.replica.connect()) {
      reader.send("XREAD", "BLOCK", 0, "STREAMS", KEY, pair.lastSeen);
      sleepMillis(10_000);
      pair.master.routeTo(pair.replica).resume();
      pair.beginToFetch();
      pair.master.client().text("SET", "later", 1);
      sleepMillis(2000);
      assertThat(reader.hasInput()).isFalse();

      List<Change> read = awaitChanges(reader);

      List<Change> expected = changes(pair.master, pair.lastSeen);
      assertThat(withoutTimes(read)).hasSize(MISSED_WRITES + 1).isEqualTo(withoutTimes(expected));
      assertThat(Long.parseLong(read.getFirst().field("time")))
          .isLessThan(Long.parseLong(expected.getFirst().field("time")) + 2000);
      pair.awaitJoin();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {20_000, 100_000_000})
  @Simulated
  void aReaderThatPollsThroughTheReturnGetsEachChangeOnce(long bytesPerSecond) {
    Pair pair = new Pair();
    pair.miss();
    pair.master.client().text("SET", "later", 1);
    pair.replica.routeTo(pair.master).bandwidth(bytesPerSecond);
    pair.replica.beginToFollow(pair.master.address());
    List<Change> read = new ArrayList<>();

    eventually(() -> {
      read.addAll(changes(pair.replica, read.isEmpty() ? pair.lastSeen : read.getLast().id()));
      return read.size() > MISSED_WRITES;
    });

    assertThat(withoutTimes(read)).isEqualTo(withoutTimes(changes(pair.master, pair.lastSeen)));
    assertThat(pair.replica.infoNumber("replication", "repl_skipped_bytes")).isPositive();
    pair.awaitJoin();
  }

  @Test
  @Simulated
  void aReadThatDoesNotBlockOrTimesOutGetsNothingAndReadersAfterTheBaseDoNotWait() {
    Pair pair = new Pair();
    pair.miss();
    String lastMissed = changes(pair.master, pair.lastSeen).getLast().id();
    pair.beginToFetch();
    pair.master.client().text("SET", "later", 1);
    String afterBase = "" + (changes(pair.master, lastMissed).getFirst().offset() - 1);
    pair.replica.awaitOffset(pair.master);
    sleepMillis(100);
    RespClient reader = pair.replica.client();

    assertThat(reader.call("XREAD", "STREAMS", KEY, pair.lastSeen)).isNull();
    assertThat(reader.call("XREAD", "BLOCK", 200, "STREAMS", KEY, pair.lastSeen)).isNull();
    assertThat(changes(pair.replica, afterBase)).hasSize(1);
    assertThat(reader.text("XREVRANGE", KEY, "+", "-", "COUNT", 1)).contains("later");
    assertThat(state(pair.replica)).isEqualTo("fetching");
  }

  @ParameterizedTest
  @ValueSource(strings = {"XRANGE changes - + COUNT 5", "XREVRANGE changes + - COUNT 200"})
  @Simulated
  void aRangeThatReachesIntoTheGapWaitsInsteadOfLeavingChangesOut(String command) {
    Pair pair = new Pair();
    pair.miss();
    pair.beginToFetch();
    Object[] words = command.split(" ", -1);
    try (RespClient reader = pair.replica.connect()) {
      reader.send(words);
      eventually(reader::hasInput);

      assertThat(RespClient.render(reader.read()).replaceAll("time, \\d+", ""))
          .isEqualTo(pair.master.client().text(words).replaceAll("time, \\d+", ""));
    }
  }

  @Test
  @Simulated
  void aPromotionEndsTheWaitWithTheUsualRefusal() {
    Pair pair = new Pair();
    pair.miss();
    pair.beginToFetch();
    try (RespClient reader = pair.replica.connect()) {
      reader.send("XREAD", "BLOCK", 0, "STREAMS", KEY, pair.lastSeen);
      sleepMillis(500);

      pair.replica.client().text("REPLICAOF", "NO", "ONE");

      assertThat(reader.readWire()).startsWith("-ERR the AOF starts at offset");
    }
  }

  @Test
  @Simulated
  void aFetchThatStallsForAMinuteEndsTheWaitWithTheUsualRefusal() {
    Pair pair = new Pair();
    pair.miss();
    pair.beginToFetch();
    pair.master.kill();
    sleepMillis(50_000);
    assertThat(pair.replica.client().call("XREAD", "STREAMS", KEY, pair.lastSeen)).isNull();

    sleepMillis(15_000);

    assertThat(pair.replica.client().wire("XREAD", "STREAMS", KEY, pair.lastSeen))
        .startsWith("-ERR the AOF starts at offset");
  }

  @Test
  @Simulated
  void aNewReaderGetsASnapshotDuringTheFetchAndAllChangesAfterIt() {
    Pair pair = new Pair();
    pair.miss();
    pair.beginToFetch();

    assertThat(changes(pair.replica, "0").getFirst().field("snapshot")).isEqualTo("true");
    assertThat(state(pair.replica)).isEqualTo("fetching");

    pair.awaitJoin();
    assertThat(withoutTimes(changes(pair.replica, "0")))
        .isEqualTo(withoutTimes(changes(pair.master, "0")));
  }

  @Test
  @Simulated
  void aReaderInTheMiddleOfASnapshotGoesOnAfterTheGap() {
    SimulatedServer master = node();
    master.client().text("MSET", "a", 1, "b", 2);
    rewrite(master);
    SimulatedServer replica = node();
    replica.follow(master);
    String inSnapshot = changes(replica, "0").getFirst().id();
    replica.beginToFollow(SimulatedServer.NOWHERE);
    master.client().text("SET", "missed", "v".repeat(200_000));
    master.client().text("DEL", "missed");
    rewrite(master);
    replica.routeTo(master).bandwidth(20_000);
    replica.follow(master);
    assertThat(state(replica)).isEqualTo("fetching");
    assertThat(changes(replica, "0")).isEmpty();

    eventually(() -> state(replica).equals("none"));

    assertThat(changes(replica, inSnapshot))
        .extracting(change -> change.field("command"))
        .containsExactly("SET", "PING", "SET", "DEL");
  }

  @Test
  @Simulated
  void aChangeAfterARelaysBaseWaitsForItsSelect() {
    Pair pair = new Pair();
    SimulatedServer relay = node();
    relay.follow(pair.master);
    pair.leave();
    pair.write();
    relay.awaitOffset(pair.master);
    rewrite(relay);
    long baseAt = pair.master.offset();
    pair.master.client().text("SET", "later", 1);
    pair.replica.routeTo(relay).bandwidth(20_000);
    pair.replica.follow(relay);
    try (RespClient reader = pair.replica.connect()) {
      reader.send("XREAD", "BLOCK", 0, "STREAMS", KEY, baseAt - 1);

      assertThat(awaitChanges(reader).getFirst().field("db")).isEqualTo("2");
      assertThat(pair.replica.infoNumber("replication", "repl_skipped_bytes")).isPositive();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void groupsThatChangedInTheGapAreTheMastersAlsoAfterAResumedBase(boolean isResumed) {
    Pair pair = new Pair();
    pair.createGroup("destroyed");
    pair.createGroup("acknowledged");
    pair.leave();
    pair.createGroup("created");
    pair.write();
    pair.master.client().text("XGROUP", "DESTROY", KEY, "destroyed");
    pair.consume("acknowledged");
    assertThat(pair.deliver("created")).hasSize(MISSED_WRITES);
    sleepMillis(2000);
    rewrite(pair.master);
    if (isResumed) {
      pair.replica
          .routeTo(pair.master)
          .baseBreak(new BaseBreak(BaseBreak.Place.BODY, 0.5, () -> {}));
    }

    pair.beginToFetch();
    sleepMillis(3000);

    assertThat(groups(pair.replica)).isEqualTo(groups(pair.master)).doesNotContain("destroyed");
    pair.awaitJoin();
    pair.replica.client().text("REPLICAOF", "NO", "ONE");
    Object[] pending = {"XREADGROUP", "GROUP", "created", "c", "STREAMS", KEY, "0"};
    assertThat(withoutTimes(Node.changes(pair.replica.client().call(pending))))
        .isEqualTo(withoutTimes(changes(pair.master, pair.lastSeen)));
  }

  @Test
  @Simulated
  void theGroupsAreResentForABaseThatFollowsTheFirstResend() {
    Pair pair = new Pair();
    pair.leave();
    pair.createGroup("created");
    pair.write();
    rewrite(pair.master);
    pair.replica.client().text("CONFIG", "SET", "key-load-delay", 100_000);
    pair.replica.beginToFollow(pair.master.address());
    eventually(() -> state(pair.replica).equals("loading"));
    sleepMillis(1000);
    pair.replica.beginToFollow(SimulatedServer.NOWHERE);
    pair.replica.client().text("CONFIG", "SET", "key-load-delay", 0);
    pair.write();
    rewrite(pair.master);

    pair.replica.follow(pair.master);
    sleepMillis(2000);

    assertThat(groups(pair.replica)).contains("created");
  }

  @Test
  @Simulated
  void theLastGroupEndsOnTheReplicaEvenIfItsMasterHasRestartedSince() {
    Pair pair = new Pair();
    pair.createGroup("destroyed");
    pair.leave();
    pair.master.client().text("XGROUP", "DESTROY", KEY, "destroyed");
    pair.write();
    rewrite(pair.master);
    pair.master.stop();
    pair.master.restart();

    pair.beginToFetch();
    sleepMillis(3000);

    assertThat(groups(pair.replica)).isEqualTo("[]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void behindARelayTheGroupsAreRightWithinAMinute(boolean hasAnother) {
    Pair pair = new Pair();
    SimulatedServer relay = node();
    relay.follow(pair.master);
    pair.createGroup("destroyed");
    pair.leave();
    pair.master.client().text("XGROUP", "DESTROY", KEY, "destroyed");
    if (hasAnother) {
      pair.createGroup("created");
    }
    pair.write();
    relay.awaitOffset(pair.master);
    rewrite(relay);

    pair.replica.follow(relay);

    pair.awaitSameGroups();
    assertThat(pair.replica.infoNumber("replication", "repl_skipped_bytes")).isPositive();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void aPlannedFailoverIsRefusedWhileAGroupNeedsTheGap(boolean isDelivered) {
    Pair pair = new Pair();
    pair.leave();
    pair.createGroup("mailers");
    pair.write();
    if (isDelivered) {
      assertThat(pair.deliver("mailers")).hasSize(MISSED_WRITES);
    }
    rewrite(pair.master);
    pair.beginToFetch();
    sleepMillis(2000);

    assertThat(obstacle(pair.replica)).contains("fetching", "mailers");
    assertThat(pair.master.client().wire("FAILOVER", "TO", pair.replica.address(), Host.PORT))
        .startsWith("-ERR")
        .contains("replica_write_obstacle");
    if (!isDelivered) {
      assertThat(pair.replica.infoField("changes", "change_stream_group0"))
          .doesNotEndWith("behind_bytes=0");
    }

    pair.awaitJoin();
    sleepMillis(1000);
    assertThat(pair.master.client().text("FAILOVER")).isEqualTo("OK");
    eventually(() -> pair.replica.infoField("replication", "role").equals("master"));
    String id = isDelivered ? "0" : ">";
    Object[] read = {"XREADGROUP", "GROUP", "mailers", "c", "STREAMS", KEY, id};
    assertThat(Node.changes(pair.replica.client().call(read))).hasSize(MISSED_WRITES);
  }

  @Test
  @Simulated
  void aGroupThatIsCaughtUpIsNoObstacleAndGoesOnAfterThePromotion() {
    Pair pair = new Pair();
    pair.createGroup("mailers");
    pair.leave();
    pair.write();
    pair.consume("mailers");
    rewrite(pair.master);
    pair.beginToFetch();

    eventually(() -> pair.master.client().wire("FAILOVER").startsWith("+OK"));
    eventually(() -> pair.replica.infoField("replication", "role").equals("master"));

    assertThat(pair.replica.log()).doesNotContain("its AOF is complete");
    pair.replica.client().text("SET", "new", 1);
    Object[] read = {"XREADGROUP", "GROUP", "mailers", "c", "STREAMS", KEY, ">"};
    assertThat(Node.changes(pair.replica.client().call(read))).hasSize(1);
  }

  @Test
  @Simulated
  void aGroupAndAReaderStillWaitAfterARestartDuringTheFetch() {
    Pair pair = new Pair();
    pair.createGroup("mailers");
    pair.miss();
    pair.beginToFetch();
    pair.replica.kill();
    pair.replica.restart(pair.master.replicaOf());

    assertThat(changes(pair.replica, pair.lastSeen)).isEmpty();
    eventually(() -> obstacle(pair.replica).contains("mailers"));

    pair.awaitJoin();
    assertThat(changes(pair.replica, pair.lastSeen)).hasSize(MISSED_WRITES);
    assertThat(obstacle(pair.replica)).isEmpty();
  }
}
