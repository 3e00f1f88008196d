package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BAD_LINK;
import static dev.millrace.engine.simulation.scenario.Event.BRIEFLY_HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.BROKEN_LINK;
import static dev.millrace.engine.simulation.scenario.Event.CORRUPTION;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.GROWING_BASE;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.IO_ERRORS;
import static dev.millrace.engine.simulation.scenario.Event.LOST_TAIL;
import static dev.millrace.engine.simulation.scenario.Event.REMOVAL;
import static dev.millrace.engine.simulation.scenario.Event.SHUTDOWN;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.disk.Device.Operation;
import dev.millrace.engine.simulation.machine.BaseBreak;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;

/**
 * Injects faults into disks, network links, processes and clocks. Each method injects one fault and
 * returns when that fault is over.
 */
final class Faults {
  private static final int MB = 1 << 20;
  private static final int BURST_BYTES = MB / 4;
  private static final int BURST_WRITES = 16;
  private static final String SNAPSHOT_RATE = "snapshot-max-rate";

  private final World world;
  private final Deployment deployment;
  private final Witness witness;
  private final Draw draw;
  private final Pacer pacer;
  private final Coverage coverage;

  Faults(
      World world,
      Deployment deployment,
      Witness witness,
      Draw draw,
      Pacer pacer,
      Coverage coverage) {
    this.coverage = coverage;
    this.world = world;
    this.deployment = deployment;
    this.witness = witness;
    this.draw = draw;
    this.pacer = pacer;
  }

  /**
   * Groups of faults. Faults within a group run sequentially; different groups run concurrently.
   */
  List<List<Runnable>> groups() {
    return List.of(
        List.of(
            this::slowDisk,
            this::hangDisk,
            this::hangMasterAtWrite,
            this::failDisk,
            this::exhaustDescriptors,
            this::crashAtDiskOperation),
        List.of(this::fillDisk),
        List.of(this::removeFile, this::corruptFile),
        List.of(this::slowLink, this::stallLink),
        List.of(this::breakLink),
        List.of(this::outrunReplica),
        List.of(this::disconnectReplica),
        List.of(this::breakFullSync),
        List.of(this::disturbGrowingBase),
        List.of(this::kill, this::cutPower, this::crashDuringWrites, this::replaceVolume),
        List.of(this::jumpClock));
  }

  private Member victim() {
    return draw.oneIn(2) ? deployment.master() : draw.of(deployment.members());
  }

  private void sustain(Member member, Event event, String detail, Duration duration) {
    member.trace(event + " " + detail);
    member.events.begin(event);
    pacer.sleep(duration);
    member.events.end(event);
    member.trace(event + " ends");
  }

  private void slowDisk() {
    Member member = victim();
    int factor = draw.logUniform(10, 1000);
    member.disk.device().slowDown(factor);
    sustain(member, SLOW_DISK, "by " + factor, draw.millis(200, 8000));
    member.disk.device().repair();
  }

  private void hangDisk() {
    Member member = victim();
    member.disk.device().hangAfter(draw.between(0, 10));
    sustain(member, HUNG_DISK, "", draw.millis(200, 8000));
    member.disk.device().repair();
  }

  /** Writers soon wait for a hung disk, so few other writes run while it hangs. */
  void hangMasterAtWrite() {
    Member master = deployment.master();
    master.disk.device().hangAfter(0);
    var _ = world.spawn("write", () -> master.call("INCR", "hangs"));
    sustain(master, HUNG_DISK, "at a write", draw.millis(20, 400));
    master.disk.device().repair();
  }

  private void failDisk() {
    failDisk(victim());
  }

  private void failDisk(Member member) {
    List<Operation> operations =
        draw.someOf(
            List.of(
                Operation.READ,
                Operation.WRITE,
                Operation.FSYNC,
                Operation.RENAME,
                Operation.CREATE,
                Operation.DELETE));
    operations.forEach(member.disk.device()::fail);
    member.events.begin(IO_ERRORS);
    sustain(member, FAILING_DISK, operations.toString(), draw.millis(10, 3000));
    member.events.end(IO_ERRORS);
    member.disk.device().repair();
  }

  private void exhaustDescriptors() {
    Member member = victim();
    member.disk.device().exhaustDescriptors();
    sustain(member, FAILING_DISK, "no descriptors", draw.millis(200, 4000));
    member.disk.device().repair();
  }

  /**
   * Sends transactions with large values, and cuts the power while they are being written. A
   * randomly timed power failure would rarely hit that moment.
   */
  private void crashDuringWrites() {
    Member master = deployment.master();
    Future<?> writes = world.spawn("last writes", () -> writeTransactions(master));
    world.sleep(Duration.ofNanos(draw.logUniform(500_000, 20_000_000)));
    cutPower(draw.oneIn(4) ? victim() : master);
    while (!writes.isDone()) {
      world.sleep(Duration.ofMillis(20));
    }
  }

  private void writeTransactions(Member master) {
    try (RespClient client = master.connect()) {
      for (int i = 0; i < 4; i++) {
        client.send("MULTI");
        for (int key = 0; key < 3; key++) {
          client.send("SET", "torn" + key, "v".repeat(draw.logUniform(100, 6000)));
        }
        client.send("EXEC");
      }
      for (int replies = 0; replies < 20; replies++) {
        client.read();
      }
    } catch (IOException expected) {
      master.trace("has not acknowledged its last writes");
    }
  }

  /**
   * Crashes a server between two consecutive disk operations. A randomly timed crash would rarely
   * hit that moment.
   */
  private void crashAtDiskOperation() {
    Member member = victim();
    Device device = member.disk.device();
    device.hangAfter(draw.logUniform(1, 100));
    member.events.begin(BRIEFLY_HUNG_DISK);
    while (!device.isHung() && pacer.isActive()) {
      world.sleep(Duration.ofMillis(20));
    }
    crash(member);
    member.events.end(BRIEFLY_HUNG_DISK);
    device.repair();
  }

  private void crash(Member member) {
    if (draw.oneIn(2)) {
      kill(member);
    } else {
      cutPower(member);
    }
  }

  /**
   * Fills the disk until the free space is near one of the server's low-space thresholds, which
   * range from 1 to 16 MB.
   */
  private void fillDisk() {
    Member member = victim();
    int freeBytes =
        draw.of(List.of(0, 0, 8 * MB, 16 * MB)) + (draw.oneIn(3) ? 0 : draw.logUniform(4096, MB));
    member.disk.fillUpTo(freeBytes);
    sustain(member, TIGHT_DISK, freeBytes + " bytes free", draw.millis(1000, 30_000));
    member.disk.freeForeignSpace();
  }

  private void removeFile() {
    Member member = victim();
    List<String> names = new ArrayList<>(member.disk.list(Member.AOF_DIRECTORY).keySet());
    names.add("ledger");
    if (member.events.isOngoing(DOWN, SHUTDOWN) || member.settings.isDelayed()) {
      return;
    }
    String name = draw.oneIn(10) ? "appendonlydir" : draw.of(names);
    member.trace("loses " + name);
    recordFileFault(member);
    member.disk.remove(names.contains(name) ? Member.AOF_DIRECTORY : "/data", name);
  }

  private void recordFileFault(Member member) {
    member.events.begin(FILE_REMOVED);
    member.events.mark(REMOVAL);
    if (member.equals(deployment.master())) {
      witness.resetDiskGuarantees();
    }
  }

  /**
   * Corrupts an AOF file. On a stopped server, this simulates bit rot. A running server could take
   * hours to detect bit rot, so there it simulates a write by another program, which changes the
   * file's modification time.
   *
   * <p>Skips segments that the server may be sending to a replica. The server does not guarantee to
   * detect corruption during such a transfer.
   */
  private void corruptFile() {
    Member member = victim();
    if (draw.oneIn(2)) {
      kill(member);
    }
    boolean maySend = member.isRunning() && deployment.members().size() > 1;
    List<String> names =
        member.disk.list(Member.AOF_DIRECTORY).keySet().stream()
            .filter(name -> name.startsWith("base-") || (name.startsWith("stream-") && !maySend))
            .toList();
    if (names.isEmpty()
        || member.settings.isDelayed()
        || (member.isRunning() && member.events.isOngoing(DOWN, SHUTDOWN))) {
      return;
    }
    String name = draw.of(names);
    if (member.disk.corrupt(Member.AOF_DIRECTORY, name, member.isRunning(), draw.random())) {
      member.trace("has a corrupt sector in " + name);
      member.events.mark(CORRUPTION);
      member.events.mark(LOST_TAIL);
      recordFileFault(member);
    }
  }

  private void slowLink() {
    onLink((replica, route) -> {
      int bytesPerSecond = draw.logUniform(2000, 50_000);
      route.bandwidth(bytesPerSecond);
      route.delay(draw.millis(1, 200));
      sustain(replica, BAD_LINK, bytesPerSecond + " bytes/s", draw.millis(1000, 20_000));
      route.bandwidth(Long.MAX_VALUE);
      route.delay(Duration.ofNanos(100_000));
    });
  }

  private void stallLink() {
    onLink((replica, route) -> {
      route.stall();
      sustain(replica, BAD_LINK, "stalled", draw.millis(500, 15_000));
      route.resume();
    });
  }

  private void breakLink() {
    onLink(Faults::breakLink);
  }

  private static void breakLink(Member replica, Route route) {
    replica.trace("loses its link");
    replica.events.mark(BROKEN_LINK);
    route.reset();
  }

  /**
   * Makes a replica lag so far that its offset is no longer in the master's backlog. Stalls the
   * replica's link, and meanwhile writes more than the backlog and the socket buffers can hold. The
   * stall ends before the link times out.
   */
  private void outrunReplica() {
    onLink((replica, route) -> {
      replica.trace("is outrun by a burst of writes");
      replica.events.mark(BAD_LINK);
      route.stall();
      Future<?> burst = world.spawn("burst", () -> writeBurst(BURST_WRITES));
      Pacer stall = pacer.atMost(Duration.ofSeconds(2));
      while (!burst.isDone() && stall.isActive()) {
        stall.sleep(Duration.ofMillis(20));
      }
      stall.sleep(draw.millis(20, 500));
      replica.events.mark(BAD_LINK);
      route.resume();
      while (!burst.isDone()) {
        world.sleep(Duration.ofMillis(20));
      }
    });
  }

  /** Keeps a replica away while writes overrun the backlog, and a rewrite frees its segments. */
  private void disconnectReplica() {
    onLink((replica, route) -> {
      route.stall();
      breakLink(replica, route);
      int writes = draw.between(2, 6);
      Future<?> burst =
          world.spawn(
              "burst",
              () -> {
                writeBurst(writes);
                deployment.master().call("BGREWRITEAOF");
              });
      sustain(replica, BAD_LINK, "down", draw.millis(200, 3000));
      route.resume();
      while (!burst.isDone()) {
        world.sleep(Duration.ofMillis(20));
      }
    });
  }

  private void writeBurst(int writes) {
    // Use incompressible data, so that a replica on a compressed link falls behind too.
    for (int i = 0; i < writes && pacer.isActive(); i++) {
      writeIncompressible();
    }
  }

  private void writeIncompressible() {
    byte[] value = new byte[BURST_BYTES / BURST_WRITES];
    draw.random().nextBytes(value);
    var _ =
        deployment.master().call("SET", "burst", new String(value, StandardCharsets.ISO_8859_1));
  }

  /** Forces a full sync and interrupts it a few times. */
  private void breakFullSync() {
    onLink((replica, route) -> {
      replica.wipe();
      for (int left = draw.between(1, 4); left > 0 && pacer.isActive(); left--) {
        BaseBreak.Place place =
            draw.oneIn(2) ? BaseBreak.Place.BODY : draw.of(List.of(BaseBreak.Place.values()));
        BaseBreak next =
            new BaseBreak(
                place,
                draw.random().nextDouble(),
                () -> {
                  String what = "loses its link in a base's " + place;
                  replica.trace(what);
                  replica.events.mark(BROKEN_LINK);
                  coverage.record(what);
                });
        route.baseBreak(next);
        Pacer wait = pacer.atMost(Duration.ofSeconds(6));
        while (!next.isDone() && wait.isActive()) {
          wait.sleep(Duration.ofMillis(50));
        }
        route.baseBreak(null);
        if (next.isDone() && draw.oneIn(4)) {
          crash(draw.oneIn(2) ? replica : deployment.master());
        }
      }
    });
  }

  /**
   * Forces a full sync from a slow snapshot. While the base is both written and sent, breaks the
   * link, the snapshot or one of the servers.
   */
  private void disturbGrowingBase() {
    onLink((replica, route) -> {
      Member master = deployment.at(Objects.requireNonNull(replica.masterAddress()));
      master.trace("writes its snapshots slowly");
      // The value makes the base large enough to take a few seconds, and a new one necessary.
      writeIncompressible();
      var _ =
          master.call(
              "CONFIG", "SET", SNAPSHOT_RATE, Integer.toString(draw.logUniform(4000, 40_000)));
      replica.wipe();
      Pacer wait = pacer.atMost(Duration.ofSeconds(3));
      while (!master.events.isOngoing(GROWING_BASE) && wait.isActive()) {
        wait.sleep(Duration.ofMillis(20));
      }
      pacer.sleep(draw.millis(50, 500));
      if (master.events.isOngoing(GROWING_BASE)) {
        switch (draw.between(0, 5)) {
          case 0, 1 -> failDisk(master);
          case 2 -> crash(draw.oneIn(2) ? replica : master);
          default -> breakLink(replica, route);
        }
        pacer.sleep(draw.millis(700, 2000));
      }
      master.callWithRetry("CONFIG", "SET", SNAPSHOT_RATE, master.settings.get(SNAPSHOT_RATE));
    });
  }

  private void onLink(BiConsumer<Member, Route> fault) {
    if (!deployment.replicas().isEmpty()) {
      Member replica = draw.of(deployment.replicas());
      fault.accept(
          replica,
          world.route(
              replica.host, deployment.at(Objects.requireNonNull(replica.masterAddress())).host));
    }
  }

  private void kill() {
    kill(victim());
  }

  private void kill(Member member) {
    member.trace("is killed");
    member.kill();
  }

  private void cutPower() {
    cutPower(victim());
  }

  private void cutPower(Member member) {
    member.trace("loses power");
    member.cutPower();
  }

  private void replaceVolume() {
    if (!deployment.replicas().isEmpty()) {
      draw.of(deployment.replicas()).wipe();
    }
  }

  /** Makes a server's wall clock jump forwards or backwards, which excuses nothing. */
  private void jumpClock() {
    Member member = victim();
    Duration jump = draw.millis(100, 3_600_000).multipliedBy(draw.oneIn(2) ? 1 : -1);
    member.trace("has its clock changed by " + jump);
    member.host.jumpClock(jump);
  }
}
