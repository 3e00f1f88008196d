package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BAD_LINK;
import static dev.millrace.engine.simulation.scenario.Event.CORRUPTION;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.LOCAL_WRITE;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.UNSETTLED;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The final phase of a simulation run, which checks that the servers recover once fault injection
 * has stopped.
 */
record Ending(World world, Deployment deployment, Draw draw) {
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * Performs the manual steps that the servers need in order to recover. Disables {@code
   * repl-apply-delay} and {@code maxmemory}. Also restarts each delayed replica that had an I/O
   * error, as the docs tell administrators to do.
   */
  void assist(Operator operator) {
    for (Member member : deployment.members()) {
      if (member.settings.isDelayed() && member.events.since(member.startedNanos(), FAILING_DISK)) {
        member.trace("is restarted, because its AOF has failed");
        member.kill();
      }
      if (member.settings.isDelayed()) {
        // Make the delayed replica apply writes again. The operator may have paused it with APPLY
        // UNTIL in order to promote it. If the replica crashed during that promotion, it is still
        // paused.
        member.call("MILLRACE", "APPLY", "RESUME");
        member.settings.set(Settings.DELAY, "0");
        operator.apply(member, Settings.DELAY);
      }
      if (!member.settings.is("maxmemory", "0")) {
        member.settings.set("maxmemory", "0");
        operator.apply(member, "maxmemory");
      }
    }
  }

  void await(String what, BooleanSupplier condition) {
    long deadlineNanos = world.nanos() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      if (world.nanos() > deadlineNanos) {
        deployment.members().forEach(member -> member.trace("keeps " + AofFiles.of(member)));
        throw new AssertionError("After the faults, waited in vain until " + what);
      }
      world.sleep(Duration.ofMillis(250));
    }
  }

  /**
   * Checks that all servers converge on the same data and delete their leftover files. Then checks
   * that a restart loads the same data. The clients must have stopped.
   */
  void verify() {
    Member master = deployment.master();
    for (Member member : deployment.members()) {
      await(member + " is ready", () -> member.call("PING") instanceof Reply.Status);
      await(
          member + " has a sound AOF",
          () ->
              member.settings.is("appendonly", "no")
                  || !member.events.isOngoing(NO_AOF, FILE_REMOVED));
    }
    if (deployment.since(0, LOCAL_WRITE)) {
      await("the local writes are deleted", () -> flushLocalWrites(master));
    }
    master.node().auditExpiry();
    // Freeze the dataset. CLIENT PAUSE also stops key expiry.
    master.callWithRetry("CLIENT", "PAUSE", "3600000", "WRITE");
    String digest = digestOf(master);
    Info last = master.info().orElseThrow();
    for (Member replica : deployment.replicas()) {
      await(
          replica + " has caught up",
          () ->
              replica
                  .info()
                  .filter(info ->
                      info.isLinkUp()
                          && info.is("master_replid", last.text("master_replid"))
                          && info.datasetOffset() >= last.offset())
                  .isPresent());
      replica.require(
          digestOf(replica).equals(digest), "has caught up, and has other data than its master");
      requireSameStream(master, replica);
    }
    deployment.members().forEach(this::awaitCleanup);
    restart(draw.of(deployment.members()), digest);
    // The world's audit follows, which takes each server off the network.
    deployment.members().forEach(member -> member.events.begin(BAD_LINK));
  }

  /** Compares the segments that both have, once the replica has fetched what it can (law L1). */
  private void requireSameStream(Member master, Member replica) {
    if (deployment.since(0, CORRUPTION, NO_AOF, FAILING_DISK, LOCAL_WRITE)) {
      return;
    }
    await(
        replica + " has ended its fetch",
        () -> replica.info().filter(info -> !info.is("repl_skip_state", "fetching")).isPresent());
    NavigableMap<Long, byte[]> masters = AofFiles.of(master).plainSegments(master);
    AofFiles.of(replica)
        .plainSegments(replica)
        .forEach((start, bytes) ->
            masters.forEach((otherStart, other) -> {
              long from = Math.max(start, otherStart);
              long to = Math.min(start + bytes.length, otherStart + other.length);
              replica.require(
                  from >= to
                      || Arrays.equals(
                          bytes,
                          (int) (from - start),
                          (int) (to - start),
                          other,
                          (int) (from - otherStart),
                          (int) (to - otherStart)),
                  "has other bytes than its master from offset " + from);
            }));
  }

  private static boolean flushLocalWrites(Member master) {
    try (RespClient client = master.connect()) {
      client.call("SELECT", Integer.toString(Model.LOCAL_DATABASE));
      return client.call("FLUSHDB") instanceof Reply.Status;
    } catch (IOException e) {
      return false;
    }
  }

  private void awaitCleanup(Member member) {
    await(member + " has closed its deleted files", () -> member.disk.orphanedBytes() == 0);
    if (!member.events.since(member.startedNanos(), FAILING_DISK)) {
      await(
          member + " has deleted its temporary files",
          () ->
              Stream.of("/data", Member.AOF_DIRECTORY)
                  .flatMap(directory -> member.disk.list(directory).keySet().stream())
                  .noneMatch(name -> name.startsWith("temp-")));
    }
    await(
        member + " has begun the rewrite that was waiting",
        () -> member.info().filter(info -> info.is("aof_rewrite_scheduled", "0")).isPresent());
    if (member.settings.is("appendonly", "yes") && !member.events.since(0, ROLE_CHANGE)) {
      await(
          member + " keeps no more than aof-retention-size",
          () ->
              AofFiles.of(member).obsoleteSegmentBytes()
                  <= member.settings.number("aof-retention-size"));
    }
  }

  private void restart(Member member, String digest) {
    if (member.settings.is("appendonly", "no")) {
      return;
    }
    await(member + " has started", () -> !member.events.isOngoing(DOWN));
    member.events.begin(BAD_LINK);
    member.node().auditResources();
    member.events.end(BAD_LINK);
    member.trace("is restarted for the last check");
    long startNanos = world.nanos();
    member.isolate();
    member.terminate();
    await(member + " has exited", () -> member.events.since(startNanos + 1, DOWN));
    member.cutPower();
    await(member + " has started", () -> !member.events.isOngoing(DOWN));
    member.require(digestOf(member).equals(digest), "has other data after a restart");
  }

  private String digestOf(Member member) {
    List<String> digest = new ArrayList<>();
    await(
        member + " has a dataset",
        () -> {
          if (!member.events.isOngoing(UNSETTLED)
              && member.call("DEBUG", "DIGEST") instanceof Reply.Status reply) {
            digest.add(reply.text());
          }
          return !digest.isEmpty();
        });
    return digest.getFirst();
  }
}
