package dev.millrace.engine.simulation.life;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.engine.simulation.scenario.Info;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * A new node fetches the history of an absent replica, and is interrupted twice. It must lose none
 * of its own data, complete the fetch, and serve that replica after its promotion.
 */
final class InterruptedFetch {
  enum Interruption {
    CRASH,
    POWER_FAILURE,
    SHUTDOWN,
    PROMOTION,
    ROLLBACK,
    FULL_SYNC,
    FULL_DISK,
    RESET_LINK,
    MASTER_CRASH,
    CHANGE_OF_MASTER
  }

  /** A whole fetch takes at least five times as long. */
  private static final Duration PROMPT = Duration.ofSeconds(1);

  private final World world;
  private final Draw draw;
  private final Operator operator;
  private final List<String> directives;
  private final Service away;
  private final Service fetcher;
  private Service master;
  private Service standby;
  private int writes;
  private int fullSyncsOfFetcher;

  InterruptedFetch(World world, Draw draw) {
    this.world = world;
    this.draw = draw;
    operator = new Operator(world);
    directives =
        List.of(
            "enable-debug-command yes",
            "aof-segment-size " + draw.of("4kb", "8kb", "32kb"),
            "aof-compression " + draw.of("yes", "no"),
            "repl-backlog-size 16kb",
            "repl-ping-replica-period 1",
            "repl-timeout 5");
    master = node("first");
    standby = node("second");
    away = node("away");
    fetcher = node("new");
  }

  private Service node(String name) {
    return new Service(world, name, Mode.STANDALONE, directives);
  }

  /** Draws the second interruption. Returns those that have met a running fetch. */
  Set<Interruption> play(Interruption first) throws Exception {
    beginOutage();
    start(fetcher);
    operator.attach(fetcher, master);
    awaitEqual(fetcher);
    limitRate("20kb");
    Set<Interruption> met = EnumSet.noneOf(Interruption.class);
    for (Interruption interruption : List.of(first, draw.of(List.of(Interruption.values())))) {
      operator.await("a fetch runs, or is complete", () -> isFetching() || isCovered());
      world.sleep(draw.millis(1, 2000));
      if (isFetching()) {
        met.add(interruption);
      }
      world.trace("=== " + interruption);
      long fullSyncs = fullSyncsOfFetcher;
      interrupt(interruption);
      write(2);
      awaitEqual(fetcher);
      InvariantViolation.unless(
          interruption == Interruption.FULL_SYNC || fullSyncsOfFetcher == fullSyncs,
          "%s has cost the new node a full sync",
          interruption);
    }
    limitRate("0");
    operator.await("the new node covers the absent replica", this::isCovered);
    endOutage();
    return met;
  }

  private void beginOutage() throws Exception {
    for (Service node : List.of(master, standby, away)) {
      start(node);
    }
    for (Service replica : List.of(standby, away)) {
      operator.attach(replica, master);
      write(draw.between(1, 10));
      awaitEqual(replica);
    }
    world.sleep(Duration.ofMillis(1500));
    stop(away);
    write(draw.between(150, 250));
    // A rollback of the new node needs a base before the divergence point.
    operator.order(master, "BGREWRITEAOF");
    world.sleep(draw.millis(500, 3000));
    fetcher.onLogLine(line -> fullSyncsOfFetcher += line.contains("Full resync") ? 1 : 0);
  }

  private void interrupt(Interruption interruption) throws Exception {
    switch (interruption) {
      case CRASH -> restart(fetcher, fetcher::kill);
      case POWER_FAILURE -> restart(fetcher, fetcher::cutPower);
      case SHUTDOWN -> {
        fetcher.terminate();
        world.await("the shutdown", PROMPT, () -> !fetcher.isRunning());
        start(fetcher);
      }
      case PROMOTION -> {
        operator.order(fetcher, "REPLICAOF NO ONE");
        world.await(
            "a write", PROMPT, () -> !(fetcher.call("DEL", "none") instanceof Reply.Failure));
        world.sleep(draw.millis(1, 500));
        write(1);
        operator.attach(fetcher, master);
      }
      case ROLLBACK -> {
        operator.order(fetcher, "REPLICAOF NO ONE");
        operator.order(fetcher, "RPUSH list stray");
        write(1);
        operator.attach(fetcher, master);
      }
      case FULL_SYNC -> {
        Service unrelated = node("unrelated" + writes);
        start(unrelated);
        operator.order(unrelated, "SET other value");
        operator.attach(fetcher, unrelated);
        operator.await("the full sync", () -> info(fetcher).isLinkUp());
        limitRate("0");
        operator.attach(fetcher, master);
        awaitEqual(fetcher);
        limitRate("20kb");
      }
      case FULL_DISK -> {
        fetcher.disk.fillUpTo(draw.between(0, 20_000));
        write(draw.between(0, 3));
        world.sleep(draw.millis(100, 5000));
        fetcher.disk.freeForeignSpace();
      }
      case RESET_LINK -> world.route(fetcher.host, master.host).reset();
      case MASTER_CRASH -> restart(master, master::kill);
      case CHANGE_OF_MASTER -> {
        handOver(standby);
        operator.attach(fetcher, master);
      }
    }
  }

  private void endOutage() throws Exception {
    stop(standby);
    handOver(fetcher);
    stop(standby);
    write(2);
    start(away);
    operator.attach(away, master);
    awaitEqual(away);
    InvariantViolation.unless(
        Operator.info(master, "stats").number("sync_full") == 0,
        "the absent replica got a full sync: %s",
        info(master).text("last_resync"));
    stop(fetcher);
    List<String> leftovers = new ArrayList<>(fetcher.disk.list("data/appendonlydir").keySet());
    leftovers.removeIf(name -> !name.startsWith("temp-fetching"));
    InvariantViolation.unless(leftovers.isEmpty(), "%s is left behind", leftovers);
  }

  private void handOver(Service successor) throws Exception {
    awaitEqual(successor);
    operator.order(master, "FAILOVER TO " + successor.host.address() + " " + Host.PORT);
    operator.await(successor + " is the master", () -> info(successor).isMaster());
    standby = master;
    master = successor;
    awaitEqual(standby);
    operator.order(master, "CONFIG REWRITE");
    operator.order(standby, "CONFIG REWRITE");
  }

  /** Appends values of 1 KB that compress by half, so that a wrong or missing byte shows. */
  private void write(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      StringBuilder value = new StringBuilder();
      draw.random().longs(64).forEach(number -> value.append(Long.toHexString(number)));
      operator.order(master, "RPUSH list " + ++writes + ":" + value);
    }
  }

  private void limitRate(String rate) throws Exception {
    for (Service node : List.of(master, standby)) {
      operator.order(node, "CONFIG SET repl-transfer-max-rate " + rate);
      operator.order(node, "CONFIG REWRITE");
    }
  }

  private void restart(Service node, Runnable end) throws Exception {
    end.run();
    world.sleep(draw.millis(1, 1000));
    start(node);
  }

  private void start(Service node) throws Exception {
    node.start();
    operator.await(node + " is ready", node::isReady);
  }

  private void stop(Service node) throws Exception {
    node.terminate();
    operator.await(node + " exits", () -> !node.isRunning());
  }

  private void awaitEqual(Service replica) throws Exception {
    operator.await(
        replica + " has caught up",
        () -> {
          Info own = info(replica);
          Info masters = info(master);
          return own.isLinkUp()
              && own.is("master_replid", masters.text("master_replid"))
              && own.offset() >= masters.offset();
        });
    InvariantViolation.unless(
        operator.order(replica, "DEBUG DIGEST").equals(operator.order(master, "DEBUG DIGEST")),
        "%s differs from its master",
        replica);
  }

  private boolean isFetching() throws IOException {
    return info(fetcher).is("log_fetch_state", "fetching");
  }

  private boolean isCovered() throws IOException {
    return info(fetcher).is("log_covers_replicas", "1");
  }

  private static Info info(Service node) throws IOException {
    return Operator.info(node, "replication");
  }
}
