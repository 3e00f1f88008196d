package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.UNSETTLED;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * Checks that under {@code appendfsync always} no read shows a value that is not fsynced, and feeds
 * {@link CrashSafeReads}. One client reads a key just after another has sent a write to it; a
 * random read would rarely hit that moment.
 */
record DirtyReads(
    World world,
    Deployment deployment,
    Checks checks,
    Map<Member, CrashSafeReads> crashes,
    Draw draw) {
  private static final String KEY = "fresh";

  void run(Pacer pacer) {
    while (pacer.isActive()) {
      Member member = draw.oneIn(2) ? deployment.master() : draw.of(deployment.members());
      if (fsyncsAlways(member)
          || (member.equals(deployment.master()) && crashesOf(member).isPromised())) {
        probe(member);
      }
      pacer.sleep(draw.millis(100, 1000));
    }
  }

  private void probe(Member member) {
    long startNanos = world.nanos();
    String value = KEY + " at " + startNanos;
    try (RespClient writer = deployment.master().connect();
        RespClient reader = member.connect()) {
      writer.send("SET", KEY, value);
      world.sleep(Duration.ofNanos(draw.logUniform(10_000, 3_000_000)));
      if (reader.call("GET", KEY).equals(new Reply.Text(value))) {
        shown(member, value, startNanos);
      }
      writer.read();
    } catch (IOException e) {
      // A server is down, so it shows nothing.
    }
  }

  /** Checks a unique value that a client has just been shown, and that was sent since that time. */
  void shown(Member member, String value, long sinceNanos) {
    crashesOf(member).shown(value, sinceNanos);
    if (fsyncsAlways(member)
        && checks.tally().shouldRun(Check.FSYNC_BEFORE_READ, skipReason(member, sinceNanos))) {
      long offset = checks.model().offsetAfter(value);
      AofFiles files = AofFiles.of(member);
      member.require(
          files.syncedOffset() >= offset,
          "shows a value that is not fsynced, at " + offset + ": " + files);
    }
  }

  private CrashSafeReads crashesOf(Member member) {
    return Objects.requireNonNull(crashes.get(member));
  }

  private static boolean fsyncsAlways(Member member) {
    return member.settings.is("appendfsync", "always") && member.settings.is("appendonly", "yes");
  }

  private static String skipReason(Member member, long sinceNanos) {
    if (member.events.since(sinceNanos, NO_AOF, FILE_REMOVED)) {
      return "a new AOF, or a removed file";
    }
    return member.events.since(sinceNanos, RECONFIGURATION, UNSETTLED, DOWN)
        ? "a new setting, a sync or a crash"
        : "";
  }
}
