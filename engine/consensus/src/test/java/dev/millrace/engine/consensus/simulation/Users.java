package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.consensus.member.Linearizability;
import dev.millrace.engine.consensus.member.Operation;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Clients that write one key on the leader and read it on any node, and the history that they see.
 */
final class Users {
  /** No fault that can hold up a reply lasts this long. */
  private static final Duration REPLY_LIMIT = Layout.TIMEOUT.multipliedBy(12);

  private static final Pattern REFUSAL =
      Pattern.compile("(READONLY|MASTERDOWN|NOREPLICAS|LOADING) .*");

  /** How often clients begin commands by themselves. */
  enum Pace {
    IDLE,
    USUAL,
    FAST
  }

  private final Sites sites;
  private final Draw draw;
  private final World world;
  private final List<Operation> history = new ArrayList<>();
  private final Map<Service, ArrayDeque<RespClient>> pools = new HashMap<>();
  private final Map<Service, Long> lastReadNanos = new HashMap<>();
  private long lastWriteNanos;
  private int written;
  private int paceChanges;

  Users(Sites sites, Draw draw) {
    this.sites = sites;
    this.draw = draw;
    world = sites.world;
    pace(Pace.USUAL);
  }

  void pace(Pace next) {
    int change = ++paceChanges;
    switch (next) {
      case IDLE -> world.sleep(Duration.ofMillis(50)); // lets the last commands end
      case USUAL -> spawn("users", () -> run(change, 20, 600));
      case FAST -> spawn("users", () -> run(change, 5, 30));
    }
  }

  /** The clients do not wait for each other, so that a stalled write hides no stale read. */
  private void run(int change, int pauseMillisMin, int pauseMillisMax) {
    while (change == paceChanges) {
      Service target = draw.oneIn(5) ? draw.of(sites.nodes) : sites.leader();
      Service during = draw.of(sites.nodes);
      Service after = draw.of(sites.nodes);
      spawn(
          "writer",
          () -> {
            write(target);
            read(after);
          });
      world.sleep(draw.millis(1, 20));
      spawn("reader", () -> read(during));
      world.sleep(draw.millis(pauseMillisMin, pauseMillisMax));
    }
  }

  void beginWrite(Service node) {
    spawn("writer", () -> write(node));
  }

  /** Begins a read every few milliseconds. */
  void keepReading(Service node, Duration duration) {
    for (long end = world.nanos() + duration.toNanos(); world.nanos() < end; ) {
      spawn("reader", () -> read(node));
      world.sleep(draw.millis(4, 12));
    }
  }

  private void spawn(String name, World.Task task) {
    var _ = world.spawn(name, task);
  }

  /** The longest time in which no write was acknowledged. */
  Duration longestPauseSince(long sinceNanos) {
    long[] times =
        LongStream.concat(
                LongStream.of(sinceNanos, world.nanos()),
                history.stream()
                    .filter(each -> each.written() != null)
                    .mapToLong(Operation::returned))
            .filter(nanos -> nanos >= sinceNanos && nanos <= world.nanos())
            .sorted()
            .toArray();
    return Duration.ofNanos(
        IntStream.range(1, times.length)
            .mapToLong(i -> times[i] - times[i - 1])
            .max()
            .orElseThrow());
  }

  void write(Service node) {
    String value = Volume.keyOf(++written);
    Operation open = new Operation(world.nanos(), Long.MAX_VALUE, value, null);
    history.add(open);
    Reply reply = call(node, "MSET", "k", value, value, "");
    if (reply instanceof Reply.Status) {
      history.set(
          history.indexOf(open),
          new Operation(open.invoked(), world.nanos(), open.written(), null));
      lastWriteNanos = Math.max(lastWriteNanos, open.invoked());
    } else if (reply instanceof Reply.Failure failure
        && REFUSAL.matcher(failure.text()).matches()) {
      history.remove(open);
    }
  }

  void read(Service node) {
    long invoked = world.nanos();
    Reply reply = call(node, "GET", "k");
    if (!(reply instanceof Reply.Failure)) {
      history.add(
          new Operation(
              invoked, world.nanos(), null, reply instanceof Reply.Text text ? text.text() : null));
      lastReadNanos.merge(node, invoked, Math::max);
    }
  }

  private Reply call(Service node, String... command) {
    ArrayDeque<RespClient> pool = pools.computeIfAbsent(node, _ -> new ArrayDeque<>());
    try {
      RespClient client = pool.isEmpty() ? world.connect(node.host) : pool.pop();
      client.timeout(REPLY_LIMIT);
      Reply reply = client.call(command);
      pool.push(client);
      return reply;
    } catch (SocketTimeoutException e) {
      throw new AssertionError(node + " does not reply to " + command[0], e);
    } catch (IOException e) {
      pool.forEach(RespClient::close);
      pool.clear();
      return new Reply.Failure("DISCONNECTED");
    }
  }

  /**
   * Returns to the usual pace. Requires a new write, and then a read on each node that should serve
   * one, within the limit.
   */
  void awaitService(Duration limit) throws Exception {
    long since = world.nanos();
    pace(Pace.USUAL);
    world.await("a write is acknowledged", limit, () -> lastWriteNanos >= since);
    for (Service node : sites.layout.followerReads() ? sites.nodes : List.of(sites.leader())) {
      world.await(
          node + " serves a read",
          limit.minusNanos(world.nanos() - since),
          () -> {
            if (sites.isMember(node)) {
              read(node);
            }
            return !sites.isMember(node) || lastReadNanos.getOrDefault(node, 0L) >= since;
          });
    }
  }

  void checkHistory() {
    if (!Linearizability.holds(history)) {
      throw new AssertionError("the history is not linearizable\n" + history);
    }
  }
}
