package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BROKEN_LINK;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FORCED_PROMOTION;
import static dev.millrace.engine.simulation.scenario.Event.FORCED_SHUTDOWN;
import static dev.millrace.engine.simulation.scenario.Event.LOCAL_WRITE;
import static dev.millrace.engine.simulation.scenario.Event.PAUSE;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.SHUTDOWN;
import static dev.millrace.engine.simulation.scenario.Event.UNSAVED_SHUTDOWN;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A simulated administrator, who sends admin commands at random times and keeps the configuration
 * files up to date.
 */
final class Operator {
  private static final Duration POLL = Duration.ofMillis(50);

  private final World world;
  private final Deployment deployment;
  private final Witness witness;
  private final Draw draw;

  Operator(World world, Deployment deployment, Witness witness, Draw draw) {
    this.world = world;
    this.deployment = deployment;
    this.witness = witness;
    this.draw = draw;
  }

  /**
   * Returns the operator's actions in groups. As in {@link Faults#groups}, actions within a group
   * run sequentially, and different groups run concurrently.
   */
  List<List<Runnable>> groups() {
    return List.of(
        List.of(
            () -> send(anyMember(), "BGSAVE"),
            () -> send(anyMember(), "BGREWRITEAOF"),
            this::killReplicaLinks),
        List.of(this::reconfigure, this::switchAof),
        List.of(this::pause),
        List.of(() -> writeLocally(anyMember())),
        // Twice, because a handover is judged only if a replica keeps up at that moment.
        List.of(this::handOver, this::promote, this::promoteWritable, this::handOver),
        List.of(this::shutDown));
  }

  private Member anyMember() {
    return draw.of(deployment.members());
  }

  private void send(Member member, String... command) {
    member.trace(String.join(" ", command));
    member.call(command);
  }

  /**
   * Makes a replica writable, sends it one write, and makes it read-only again.
   *
   * <p>Does nothing if the replica may be a demoted master. The workload's clients could still be
   * connected to it, and it would accept their writes too.
   */
  private void writeLocally(Member member) {
    if (member.masterAddress() == null || member.events.since(member.startedNanos(), ROLE_CHANGE)) {
      return;
    }
    member.trace("gets a write of its own");
    member.events.mark(LOCAL_WRITE);
    try (RespClient client = member.connect()) {
      client.send("SELECT", Integer.toString(Model.LOCAL_DATABASE));
      client.send("CONFIG", "SET", "replica-read-only", "no");
      client.send("INCR", "local-" + member);
      client.send("CONFIG", "SET", "replica-read-only", "yes");
      for (int replies = 0; replies < 4; replies++) {
        client.read();
      }
    } catch (IOException e) {
      member.trace("cannot be written to");
    }
  }

  private void killReplicaLinks() {
    Member member = anyMember();
    // The links break before the reply arrives.
    member.events.begin(BROKEN_LINK);
    send(member, "CLIENT", "KILL", "TYPE", "replica");
    member.events.mark(BROKEN_LINK);
  }

  private void reconfigure() {
    Member member = anyMember();
    String name = draw.of(Settings.names());
    if (!(name.equals("appendonly") && member.settings.isDelayed())) {
      member.settings.randomize(name, draw);
      apply(member, name);
    }
  }

  private void switchAof() {
    Member member = anyMember();
    if (member.settings.isDelayed()) {
      return;
    }
    member.settings.set("appendonly", member.settings.is("appendonly", "yes") ? "no" : "yes");
    apply(member, "appendonly");
  }

  /** Applies a changed setting with CONFIG SET. */
  void apply(Member member, String name) {
    member.trace("CONFIG SET " + name + " " + member.settings.get(name));
    member.recordSettings();
    if (name.equals("appendonly") && member.equals(deployment.master())) {
      witness.resetDiskGuarantees();
    }
    member.events.begin(RECONFIGURATION);
    member.callWithRetry("CONFIG", "SET", name, member.settings.get(name));
    member.events.end(RECONFIGURATION);
  }

  private void pause() {
    Member member = anyMember();
    Duration duration = draw.millis(50, 4000);
    String mode = draw.of("WRITE", "ALL");
    if (mode.equals("ALL")) {
      member.events.begin(PAUSE);
    }
    send(member, "CLIENT", "PAUSE", Long.toString(duration.toMillis()), mode);
    world.sleep(duration);
    member.events.end(PAUSE);
  }

  private void promoteWritable() {
    deployment.replicas().forEach(this::writeLocally);
    promote();
  }

  private void promote() {
    if (!deployment.replicas().isEmpty()) {
      replaceMasterBy(draw.of(deployment.replicas()));
    }
  }

  void move(Member replica, Member master) {
    replica.masterAddress(master.address());
    changeRoles(ROLE_CHANGE);
  }

  void replaceMasterBy(Member replica) {
    replica.trace("is promoted");
    if (replica.settings.isDelayed()) {
      witness.resetGuarantees();
    } else {
      witness.promoted();
    }
    deployment.setMaster(replica);
    changeRoles(FORCED_PROMOTION);
  }

  /** Makes the master give up its role in each of the two planned ways. */
  private void handOver() {
    failOver();
    world.sleep(draw.millis(300, 1000));
    demoteBriefly();
  }

  /** Makes the master a replica of no server right after a write, and then promotes it again. */
  private void demoteBriefly() {
    Member master = deployment.master();
    if (deployment.replicas().isEmpty() || master.settings.isDelayed()) {
      return;
    }
    String demotion = "REPLICAOF " + master.address() + " 1";
    // As in Redis, a write inside that transaction would not be replicated.
    String pipeline = "INCR demotions;" + draw.of(demotion, "MULTI;" + demotion + ";EXEC");
    List<String> commands = List.of(pipeline.split(";", -1));
    master.trace(pipeline);
    deployment.members().forEach(member -> member.events.begin(ROLE_CHANGE));
    try (RespClient client = master.connect()) {
      for (String command : commands) {
        client.send(command.split(" ", -1));
      }
      for (String _ : commands) {
        client.read();
      }
    } catch (IOException e) {
      master.trace("has not confirmed its demotion");
    }
    world.sleep(POLL);
    changeRoles(ROLE_CHANGE);
  }

  private void failOver() {
    if (deployment.replicas().isEmpty()) {
      return;
    }
    Member master = deployment.master();
    Member target = draw.of(deployment.replicas());
    long beganNanos = world.nanos();
    deployment.members().forEach(member -> member.events.begin(ROLE_CHANGE));
    send(master, "FAILOVER", "TO", target.address(), Member.PORT, "TIMEOUT", "2000");
    Optional<Info> outcome = awaitFailover(master);
    if (outcome.isEmpty() || deployment.since(beganNanos, DOWN)) {
      // The operator cannot tell whether the failover succeeded. Abort it, and force the servers
      // back into their previous roles. Doing so may lose writes.
      send(master, "FAILOVER", "ABORT");
      witness.resetGuarantees();
      changeRoles(FORCED_PROMOTION);
      return;
    }
    if (!outcome.get().isMaster()) {
      witness.resetDiskGuarantees();
      deployment.setMaster(target);
    }
    changeRoles(ROLE_CHANGE);
  }

  private Optional<Info> awaitFailover(Member master) {
    for (int polls = 0; polls < 100; polls++) {
      Optional<Info> info = master.info();
      if (info.isEmpty() || info.get().is("master_failover_state", "no-failover")) {
        return info;
      }
      world.sleep(POLL);
    }
    return Optional.empty();
  }

  /** Switches every server to its configured role. */
  private void changeRoles(Event kind) {
    for (Member member : deployment.members()) {
      member.events.begin(ROLE_CHANGE);
      member.events.begin(kind);
    }
    promote(deployment.master());
    for (Member replica : deployment.replicas()) {
      replica.callWithRetry(
          "REPLICAOF", Objects.requireNonNull(replica.masterAddress()), Member.PORT);
    }
    for (Member member : deployment.members()) {
      member.events.end(ROLE_CHANGE);
      member.events.end(kind);
    }
  }

  /**
   * Promotes a server with REPLICAOF NO ONE.
   *
   * <p>A replica with {@code repl-apply-delay} refuses promotion while it has unapplied writes. In
   * that case, this method tells it at random to skip or to apply those writes, and then retries.
   */
  private void promote(Member member) {
    member.callWithRetry(
        () -> {
          String applied = member.info().map(info -> info.text("repl_applied_offset")).orElse("");
          if (!applied.isEmpty() && draw.oneIn(2)) {
            send(member, "MILLRACE", "APPLY", "UNTIL", applied);
          } else if (!applied.isEmpty()) {
            send(member, "MILLRACE", "APPLY", "CATCHUP");
          }
        },
        "REPLICAOF",
        "NO",
        "ONE");
  }

  private void shutDown() {
    shutDown(
        anyMember(),
        draw.of(
            "SIGTERM",
            "SHUTDOWN",
            "SHUTDOWN",
            "SHUTDOWN NOW",
            "SHUTDOWN SAVE",
            "SHUTDOWN NOSAVE",
            "SHUTDOWN FORCE"));
  }

  void shutDown(Member member, String command) {
    List<Event> events = new ArrayList<>(List.of(SHUTDOWN));
    if (command.endsWith("NOSAVE") || command.endsWith("FORCE")) {
      events.add(UNSAVED_SHUTDOWN);
    }
    if (command.endsWith("FORCE")) {
      events.add(FORCED_SHUTDOWN);
    }
    events.forEach(member.events::begin);
    long startedNanos = member.startedNanos();
    if (command.equals("SIGTERM")) {
      member.trace(command);
      member.terminate();
    } else {
      send(member, command.split(" ", -1));
    }
    // Wait until the server has exited or refused to shut down.
    do {
      world.sleep(POLL);
    } while (member.isRunning() && member.startedNanos() == startedNanos && isShuttingDown(member));
    events.forEach(member.events::end);
  }

  private static boolean isShuttingDown(Member member) {
    return !(member.call("INFO", "server") instanceof Reply.Text info)
        || info.text().contains("shutdown_in_milliseconds");
  }
}
