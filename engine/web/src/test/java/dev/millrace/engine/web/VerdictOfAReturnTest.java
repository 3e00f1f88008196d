package dev.millrace.engine.web;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.web.Condition.Severity;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Watches the verdicts of both servers while a replica returns over a slow link. */
@Tag("slow")
class VerdictOfAReturnTest {
  private static final int STEP_MILLIS = 100;

  private final SplittableRandom random = new SplittableRandom(1);
  private final Set<String> notes = new HashSet<>();

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReturnThatGoesWellIsNeverAFault(boolean restarts) {
    SimulatedServer master =
        SimulatedServer.start("repl-backlog-size 16kb", "aof-segment-size 64kb");
    SimulatedServer replica = SimulatedServer.start("repl-skip-replay always");
    replica.follow(master);
    write(master, 1);
    replica.awaitOffset(master);
    replica.beginToFollow(SimulatedServer.NOWHERE);
    write(master, 900);
    long baseAt = master.offset();
    master.client().text("BGREWRITEAOF");
    eventually(() -> master.log().contains("wrote an AOF base at offset " + baseAt));
    // So the replica is stale after the base too, and for a good while.
    write(master, 200);
    sleepMillis(120_000);
    replica.routeTo(master).bandwidth(20_000);
    if (restarts) {
      replica.kill();
      replica.restart(master.replicaOf());
    } else {
      replica.beginToFollow(master.address());
    }

    Verdict ofMaster = new Verdict();
    Verdict ofReplica = new Verdict();
    boolean hasEnded = false;
    for (long millis = 0; !hasEnded && millis < 300_000; millis += STEP_MILLIS) {
      master.client().text("INCR", "counter");
      boolean isMasterWell = watch("master", master, ofMaster, millis);
      hasEnded = watch("replica", replica, ofReplica, millis) && isMasterWell;
      sleepMillis(STEP_MILLIS);
    }

    assertThat(hasEnded).isTrue();
    assertThat(notes)
        .contains("master step 1", "master step 2", "replica step 1", "replica step 2");
  }

  private void write(SimulatedServer master, int count) {
    for (int i = 0; i < count; i++) {
      byte[] value = new byte[1000];
      random.nextBytes(value);
      master.client().text("SET", "key:" + i % 50, value);
    }
  }

  /** Fails on a fault, and returns whether the return is over. */
  private boolean watch(String name, SimulatedServer server, Verdict verdict, long millis) {
    InfoReply info =
        InfoReply.parse(server.client().text("INFO", "stats", "persistence", "replication"));
    Optional<String> unready = Readiness.checkFields(info);
    Facts facts = new Facts(millis, info, new InfoReply(Map.of()), unready, unready, 10, List.of());
    verdict.sample(facts);
    List<Verdict.Entry> entries = verdict.entries(facts);
    assertThat(entries)
        .as("the %s after %d ms: %s", name, millis, info)
        .allMatch(entry -> entry.severity() == Severity.NOTE);
    entries.forEach(
        entry -> notes.add(name + entry.finding().text().replaceFirst(".*( step \\d).*", "$1")));
    return entries.stream()
        .allMatch(entry -> entry.finding().condition() == Condition.RETENTION_TOO_SHORT);
  }
}
