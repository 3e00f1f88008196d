package dev.millrace.engine.cluster.simulation;

import static dev.millrace.engine.simulation.InvariantViolation.unless;

import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Four masters import slots from each other at once, under faults. No safe write may be lost. */
final class SlotImports extends Run implements Member.Observer {
  private static final int MASTERS = 4;
  private static final Pattern IMPORTED = Pattern.compile("Slots (\\d+)\\S* imported");

  private int claims;
  private int completed;

  SlotImports(World world, int replicasEach) {
    super(world, MASTERS * (1 + replicasEach), world.random().nextInt(500, 3_000));
    operator.create(MASTERS, index -> index % MASTERS);
  }

  void play() {

    startWriters(30);
    cluster.sleep(500);
    if (nodes.size() > MASTERS) {
      loseImporterWhoseReplicaLags();
    }
    cluster.observers.add(this);
    long endNanos = cluster.world.nanos() + Duration.ofSeconds(12).toNanos();
    while (cluster.world.nanos() < endNanos) {
      if (completed > 0 && draw.oneIn(24)) {
        injectFault(draw.of(nodes));
      }
      startImport(draw.of(cluster.owners()), draw.of(writers.keys).slot());
      cluster.sleepUpTo(draw.oneIn(4) ? 800 : 0);
    }
    cluster.observers.remove(this);
    unless(completed > 0, "no import has completed");
    recover();
  }

  /** One fsync of the target's AOF takes seconds, while nodes.conf is saved quickly. */
  void loseImporterWhoseAofLags() {
    startWriters(30);
    Member target = nodes.getFirst();
    int slot = writers.keys.getLast().slot();
    target.service.disk.device().slowDown(5_000);
    cluster.sleep(1_000);
    target.service.disk.device().repair();

    startImport(target, slot);
    cluster.await("the source keeps the slot", () -> !nodes.getLast().self().slots().get(slot));
    target.service.cutPower();
    recover();
  }

  /** While fsyncs are too slow for a handoff, the target says so and attempts none. */
  void importOntoSlowDisk() {
    // Between rarer writes, a handoff could find everything fsynced.
    startWriters(6);
    Member target = nodes.getFirst();
    int slot = writers.keys.getLast().slot();
    target.service.disk.device().delayFsyncs(Duration.ofMillis(900));

    startImport(target, slot);
    String status = "";
    for (int poll = 0; poll < 100; poll++) {
      cluster.sleep(100);
      status = target.call("CLUSTER MIGRATION STATUS ALL").toString();
      unless(!status.contains("taking-over"), "a handoff has begun: %s", status);
    }
    unless(status.contains("the AOF of this node"), "the cause is not named: %s", status);

    target.service.disk.device().repair();
    cluster.await("the import does not complete", () -> target.self().slots().get(slot));
    recover();
  }

  /** The import is reported as completed as soon as its source is declared failed. */
  void silenceSourceAtTheClaim() {
    Member target = nodes.getFirst();
    Member source = nodes.get(MASTERS - 1);
    AtomicBoolean hasFailed = new AtomicBoolean();
    cluster.observers.add(
        new Member.Observer() {
          @Override
          public void logged(Member node, String line) {
            if (line.contains("Claiming ")) {
              faults.cut(List.of(source), nodes, 20_000);
            } else if (node == target && line.matches(".*(as failing|FAIL message).*")) {
              hasFailed.set(true);
            }
          }
        });

    startImport(target, source.self().slots().nextSetBit(0));
    cluster.await("the source is not declared failed", hasFailed::get);
    cluster.sleep(300);

    String status = target.call("CLUSTER MIGRATION STATUS ALL").toString();
    unless(status.contains("completed"), "the import still waits for its source: %s", status);
  }

  private void startWriters(int pauseMillisMax) {
    writers.checkSafeWrites();
    writers.pauseUpTo(pauseMillisMax);
    writers.start();
  }

  private static void startImport(Member target, int slot) {
    target.call("CLUSTER MIGRATION IMPORT " + slot + " " + slot);
  }

  private void loseImporterWhoseReplicaLags() {
    Member target = nodes.getFirst();
    Member replica = nodes.get(MASTERS);
    faults.lag(replica, 2_000, 500);
    startImport(target, writers.keys.getLast().slot());
    cluster.sleep(500);
    target.service.kill();
    faults.resetConnections(target);
    cluster.await(replica + " is not promoted", () -> replica.self().isMaster());
    target.service.start();
    cluster.awaitAgreement();
  }

  private void injectFault(Member node) {
    int millis = draw.between(0, 4_000);
    switch (draw.between(0, 5)) {
      case 0 -> faults.freeze(node, millis);
      case 1 -> faults.slowDisk(node, millis);
      case 2 ->
          cluster
              .where(each -> each == node || each.self().isReplica())
              .forEach(each -> faults.lag(each, draw.between(0, 2 * millis), millis));
      case 3 -> faults.kill(node, 2 * millis);
      case 4 -> faults.partition(List.of(node), List.of(draw.of(nodes)), millis);
      default -> faults.partition(List.of(node), nodes, millis);
    }
  }

  /** A handoff takes milliseconds, so some faults are aimed at it. */
  @Override
  public void logged(Member node, String line) {
    Matcher imported = IMPORTED.matcher(line);
    if (imported.find()) {
      completed++;
      int slot = Integer.parseInt(imported.group(1));
      unless(
          node.self().slots().get(slot),
          "%s has imported slot %d, and does not own it",
          node,
          slot);
      if (draw.oneIn(8)) {
        Member victim = draw.oneIn(2) ? node : draw.of(cluster.owners());
        cluster.after(draw.between(0, 20), () -> faults.kill(victim, draw.between(0, 8_000)));
      }
    } else if (line.contains("Claiming ") && completed > 0) {
      if (claims++ % 8 == 0) {
        // The claim arrives after the source's write pause has expired.
        faults.cut(List.of(node), nodes, draw.between(1_200, 2_000));
      } else if (draw.oneIn(8)) {
        cluster.after(0, () -> injectFault(draw.oneIn(2) ? node : draw.of(cluster.owners())));
      }
    }
  }
}
