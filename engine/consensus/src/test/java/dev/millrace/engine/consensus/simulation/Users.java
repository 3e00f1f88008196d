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

/**
 * Clients that write one key on the leader and read it on any node, and the history that they see.
 */
final class Users {
  /** No fault that can hold up a reply lasts this long. */
  private static final Duration REPLY_LIMIT = Layout.TIMEOUT.multipliedBy(12);

  private static final Pattern REFUSAL =
      Pattern.compile("(READONLY|MASTERDOWN|NOREPLICAS|LOADING) .*");

  private final Sites sites;
  private final World world;
  private final List<Operation> history = new ArrayList<>();
  private final Map<Service, ArrayDeque<RespClient>> pools = new HashMap<>();
  private final Map<Service, Long> lastReadNanos = new HashMap<>();
  private long lastWriteNanos;
  private int written;

  /**
   * Starts the clients. They do not wait for each other, so that a stalled write hides no stale
   * read.
   */
  Users(Sites sites, Draw draw) {
    this.sites = sites;
    world = sites.world;
    var _ =
        world.spawn(
            "users",
            () -> {
              while (true) {
                world.sleep(draw.millis(20, 600));
                Service target = draw.oneIn(5) ? draw.of(sites.nodes) : sites.leader();
                Service during = draw.of(sites.nodes);
                Service after = draw.of(sites.nodes);
                var _ =
                    world.spawn(
                        "writer",
                        () -> {
                          write(target);
                          read(after);
                        });
                world.sleep(draw.millis(1, 20));
                var _ = world.spawn("reader", () -> read(during));
              }
            });
  }

  private void write(Service node) {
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

  private void read(Service node) {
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

  /** Requires a new write, and then a read on each node that should serve one, within the limit. */
  void awaitService(Duration limit) throws Exception {
    long since = world.nanos();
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
