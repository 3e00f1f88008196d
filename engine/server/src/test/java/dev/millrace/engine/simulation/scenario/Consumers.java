package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Clients that block on a new key without a timeout, and a producer that then adds elements to it.
 * By the time of the producer's reply they must have been served, in the order in which they
 * blocked, and each with its own element. {@link ReplyRules} and {@link WaitRules} judge their
 * replies like those to any other write.
 */
final class Consumers {
  private static final int BLOCKING_POLLS = 5;

  /** A type of value. {@code @} stands for the key and {@code $v} for an element. */
  private enum Queue {
    LIST(
        Mechanism.SERVED_FROM_LIST,
        "RPUSH @ $v",
        "BLPOP none @ 0 ; BLMOVE @ taken LEFT LEFT 0 ; BLMPOP 0 2 @ none LEFT"),
    SORTED_SET(
        Mechanism.SERVED_FROM_ZSET, "ZADD @ 0 $v", "BZPOPMIN @ none 0 ; BZMPOP 0 2 none @ MIN"),
    GROUP(
        Mechanism.SERVED_FROM_GROUP,
        "XADD @ * f $v",
        "XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS @ >"),
    /** Its readers remove nothing, so all get the first element. */
    STREAM(Mechanism.SERVED_FROM_STREAM, "XADD @ * f $v", "XREAD COUNT 1 BLOCK 0 STREAMS @ $");

    private final Mechanism served;
    private final String push;
    private final String waits;

    Queue(Mechanism served, String push, String waits) {
      this.served = served;
      this.push = push;
      this.waits = waits;
    }
  }

  private record Waiter(RespClient client, long id) {}

  private final World world;
  private final Deployment deployment;
  private final Checks checks;
  private final DirtyReads dirtyReads;
  private final Draw draw;
  private final Map<Member, Insight> servers = new HashMap<>();

  Consumers(World world, Deployment deployment, Checks checks, DirtyReads dirtyReads, Draw draw) {
    this.world = world;
    this.deployment = deployment;
    this.checks = checks;
    this.dirtyReads = dirtyReads;
    this.draw = draw;
    deployment.members().forEach(member -> member.onServer(server -> servers.put(member, server)));
  }

  /** Plays one round of waiting and serving. */
  void play() {
    Member master = deployment.master();
    Insight server = servers.get(master);
    if (server == null || master.events.isOngoing(Event.DOWN)) {
      return;
    }
    Episode episode = new Episode(master, server);
    try (RespClient producer = master.connect()) {
      episode.play(producer);
      producer.call("DEL", episode.key, "taken");
    } catch (IOException e) {
      // The server has ended, or has disconnected the clients to become a replica.
    } finally {
      episode.waiters.forEach(waiter -> waiter.client.close());
    }
  }

  private final class Episode {
    private final Member master;
    private final Insight server;
    private final long startNanos = world.nanos();
    private final String key = "queue:" + startNanos;
    private final Queue queue = draw.of(List.of(Queue.values()));
    private final List<Waiter> waiters = new ArrayList<>();

    Episode(Member master, Insight server) {
      this.master = master;
      this.server = server;
    }

    void play(RespClient producer) throws IOException {
      if (queue == Queue.GROUP) {
        producer.call("XGROUP", "CREATE", key, "g", "0", "MKSTREAM");
      }
      for (int left = draw.between(1, 4); left > 0; left--) {
        if (!addWaiter()) {
          return;
        }
      }
      world.sleep(draw.millis(1, 300));
      if (draw.oneIn(3)) {
        dismiss(producer, waiters.remove(draw.between(0, waiters.size() - 1)));
      }
      List<String> elements =
          IntStream.range(0, draw.between(1, 4)).mapToObj(i -> key + " element " + i).toList();
      if (waiters.stream().allMatch(this::isBlocked) && push(producer, elements)) {
        checkServed(elements);
      }
    }

    /** Returns false if the client does not block, as when writes are refused or paused. */
    private boolean addWaiter() throws IOException {
      RespClient client = master.connect();
      Waiter waiter =
          new Waiter(
              client, client.call("CLIENT", "ID") instanceof Reply.Number id ? id.value() : 0);
      waiters.add(waiter);
      client.sendAll(
          List.of(command(draw.of(queue.waits.split(" ; ", -1)), key, ""), List.of("ECHO", key)));
      for (int polls = 0; polls < BLOCKING_POLLS && !isBlocked(waiter); polls++) {
        world.sleep(Duration.ofMillis(1));
      }
      return isBlocked(waiter);
    }

    private boolean isBlocked(Waiter waiter) {
      return server.clients().all().stream()
          .anyMatch(client -> client.id() == waiter.id && client.isBlocked());
    }

    /** A client that has left the queue must take no element from those behind it. */
    private void dismiss(RespClient producer, Waiter waiter) throws IOException {
      try (RespClient _ = waiter.client) {
        String id = Long.toString(waiter.id);
        Reply count =
            draw.oneIn(2)
                ? producer.call("CLIENT", "UNBLOCK", id)
                : producer.call("CLIENT", "KILL", "ID", id);
        if (count instanceof Reply.Failure refusal) {
          throw new IOException(refusal.text());
        }
      }
    }

    /** Returns whether all elements were added. */
    private boolean push(RespClient producer, List<String> elements) throws IOException {
      int way = draw.between(0, 3);
      boolean renames = way == 0 && queue != Queue.GROUP;
      List<List<String>> commands = new ArrayList<>();
      for (String element : elements) {
        List<String> command = new ArrayList<>();
        if (way == 1) {
          command.addAll(List.of("EVAL", "return redis.call(unpack(ARGV))", "0"));
        }
        command.addAll(command(queue.push, renames ? "staged" : key, element));
        commands.add(command);
      }
      if (renames) {
        commands.add(List.of("RENAME", "staged", key));
      }
      if (renames || way == 2) {
        commands.addFirst(List.of("MULTI"));
        commands.add(List.of("EXEC"));
      }
      producer.sendAll(commands);
      boolean hasAdded = true;
      for (List<String> _ : commands) {
        hasAdded &= !(producer.read() instanceof Reply.Failure);
      }
      return hasAdded;
    }

    private void checkServed(List<String> elements) throws IOException {
      int next = 0;
      for (Waiter waiter : waiters) {
        if (next == elements.size()) {
          return;
        }
        master.require(!isBlocked(waiter), "leaves a client blocked on " + elements.get(next));
        Reply reply = waiter.client.read();
        if (!checks
            .tally()
            .shouldRun(Check.SERVED_IN_ORDER, reply instanceof Reply.Failure ? "an error" : "")) {
          return;
        }
        String element = elements.get(queue == Queue.STREAM ? 0 : next++);
        master.require(
            reply.toString().contains(element), "serves " + reply + " instead of " + element);
        dirtyReads.shown(master, element, startNanos);
        checks.coverage().add(queue.served);
        Reply echo = waiter.client.read();
        master.require(
            echo.equals(new Reply.Text(key)) || echo instanceof Reply.Failure,
            "replies to the command behind a blocked one with " + echo);
        waiter.client.call(draw.of("WAIT 1 50", "WAITAOF 1 0 50", "WAITAOF 0 1 50").split(" ", -1));
      }
    }
  }

  private static List<String> command(String template, String key, String element) {
    return Stream.of(template.split(" ", -1))
        .map(word -> word.equals("@") ? key : word.equals("$v") ? element : word)
        .toList();
  }
}
