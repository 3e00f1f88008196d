package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.CORRUPTION;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.IO_ERRORS;
import static dev.millrace.engine.simulation.scenario.Event.LONG_TRANSACTION;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Sends a transaction that takes a replica longer than one turn of its executor. It increments a
 * new counter {@code size} times, so any other value in a reply or a snapshot is a part of it.
 */
record LongTransaction(World world, Deployment deployment, Checks checks, Draw draw, int size) {
  private static final String KEY = "t";

  /** The replies to so many commands stay within every drawn output buffer limit. */
  private static final int PIPELINE = 500;

  private static final int READS = 40;

  static LongTransaction drawn(World world, Deployment deployment, Checks checks, Draw draw) {
    // In virtual time, a replica queues about 16,000 commands per turn, unless it is preempted.
    int pipelines = draw.oneIn(4) ? draw.between(2, 10) : draw.between(34, 40);
    return new LongTransaction(world, deployment, checks, draw, PIPELINE * pipelines);
  }

  void run(Pacer pacer) {
    pacer.sleep(draw.millis(500, 3000));
    Member master = deployment.master();
    try (RespClient client = master.connect()) {
      if (client.call("MULTI") instanceof Reply.Failure) {
        return;
      }
      for (int sent = 0; sent < size; sent += PIPELINE) {
        client.sendAll(Collections.nCopies(PIPELINE, List.of("INCR", KEY)));
        for (int i = 0; i < PIPELINE; i++) {
          client.read();
        }
      }
      master.trace("gets a transaction of " + size + " commands");
      master.events.begin(LONG_TRANSACTION);
      for (Member member : deployment.members()) {
        var _ = world.spawn("reader of " + member, () -> watch(member));
      }
      client.call("EXEC");
    } catch (IOException e) {
      master.trace("has not acknowledged the long transaction");
    }
    master.events.end(LONG_TRANSACTION);
  }

  private void watch(Member member) {
    int snapshotAt = draw.logUniform(1, READS);
    try (RespClient client = member.connect()) {
      for (int i = 1; i <= READS; i++) {
        if (client.call("GET", KEY) instanceof Reply.Text shown) {
          requireWhole(member, shown.text().equals(Integer.toString(size)), "a reply");
        }
        if (i == snapshotAt) {
          client.call(draw.of("BGSAVE", "BGREWRITEAOF"));
        }
        world.sleep(Duration.ofMillis(i).dividedBy(2));
      }
    } catch (IOException e) {
      // The model checks what the next start finds.
      return;
    }
    if (!member.events.since(0, CORRUPTION, IO_ERRORS) && !member.events.isOngoing(DOWN)) {
      checkFiles(member);
    }
  }

  private void checkFiles(Member member) {
    checkSnapshot(member, "/data", "dump.rdb");
    AofFiles aof = AofFiles.of(member);
    for (String name : aof.files().keySet()) {
      if (name.matches("base-\\d+\\.rdb")) {
        checkSnapshot(member, Member.AOF_DIRECTORY, name);
      } else if (name.matches("stream-\\d+\\.aof") && !name.equals(aof.newestSegment())) {
        byte[] segment = member.disk.read(Member.AOF_DIRECTORY, name);
        requireWhole(member, Wire.unitsEnd(segment) == segment.length, name);
      }
    }
  }

  private void checkSnapshot(Member member, String directory, String name) {
    byte[] rdb = member.disk.read(directory, name);
    if (rdb.length == 0) {
      return;
    }
    checks
        .model()
        .inspect(
            rdb,
            dataset -> {
              String counter = dataset.call(List.of("INCRBY", KEY, "0"));
              requireWhole(member, counter.matches(":(0|" + size + ")\r\n"), name);
            });
  }

  private void requireWhole(Member member, boolean isWhole, String where) {
    checks.tally().countRun(Check.WHOLE_TRANSACTION);
    member.require(isWhole, "has a part of a transaction in " + where);
  }
}
