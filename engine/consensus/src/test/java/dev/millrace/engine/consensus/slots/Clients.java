package dev.millrace.engine.consensus.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

/**
 * Cluster clients, and a model of their keys. Each write returns the key's previous value, and
 * enters the cluster at any node, so a key that two shards serve is noticed by its next write.
 */
final class Clients {
  private static final int KEYS_PER_SLOT = 12;
  private static final int REDIRECTS_MAX = 5;
  private static final String ABSENT = "(absent)";

  /** The errors of a command that has not run. */
  private static final Pattern REFUSAL =
      Pattern.compile(
          "(MOVED|ASK|TRYAGAIN|CLUSTERDOWN|MASTERDOWN|READONLY|NOREPLICAS|LOADING|UNREACHABLE) .*");

  private static final class Key {
    final String name;
    final int slot;

    /** More than one after a write whose outcome is unknown. The key is then only read. */
    final Set<String> possible = new HashSet<>(Set.of(ABSENT));

    boolean isInUse;

    Key(String name, int slot) {
      this.name = name;
      this.slot = slot;
    }
  }

  private final Shards cluster;
  private final World world;
  private final Draw draw;
  private final Map<String, Key> keys = new LinkedHashMap<>();
  private final List<Future<?>> running = new ArrayList<>();
  private boolean isStopping;
  private int values;

  /** Fills the slots of these hash tags. */
  Clients(Shards cluster, List<String> tags) {
    this.cluster = cluster;
    world = cluster.world;
    draw = new Draw(world.random().split());
    for (String tag : tags) {
      for (int i = 0; i < KEYS_PER_SLOT; i++) {
        Key key = new Key("{" + tag + "}" + i, slotOf(tag));
        keys.put(key.name, key);
        assertThat(write(key, "v" + values++)).as("the first write of %s", key.name).isTrue();
      }
    }
  }

  int slotOf(String tag) {
    return (int)
        ((Reply.Number) cluster.nodes().getFirst().call("CLUSTER", "KEYSLOT", tag)).value();
  }

  /** Starts clients that use the keys of these slots until {@link #stop}. */
  void start(List<Integer> slots) {
    List<Key> used = keys.values().stream().filter(key -> slots.contains(key.slot)).toList();
    isStopping = false;
    for (int i = 0; i < 3; i++) {
      running.add(world.spawn("client", () -> run(used)));
    }
  }

  private void run(List<Key> used) {
    while (!isStopping) {
      Key key = draw.of(used);
      if (!key.isInUse) {
        key.isInUse = true;
        boolean _ =
            key.possible.size() > 1 || draw.oneIn(4)
                ? read(key, draw.of(cluster.nodes()))
                : write(key, draw.oneIn(3) ? ABSENT : "v" + values++);
        key.isInUse = false;
      }
      world.sleep(draw.millis(1, 300));
    }
  }

  void stop() throws Exception {
    isStopping = true;
    world.await(
        "the clients end", Duration.ofMinutes(1), () -> running.stream().allMatch(Future::isDone));
    running.clear();
  }

  /** Overwrites the keys of a slot through one node, as far as it lets that happen. */
  void tryToOverwrite(int slot, Service node) {
    for (Key key : keys.values()) {
      if (key.slot == slot) {
        running.add(world.spawn("client", () -> write(key, "v" + values++, node)));
      }
    }
  }

  /** Deletes about half of the keys of a slot, and overwrites the rest. */
  void change(int slot) {
    for (Key key : keys.values()) {
      if (key.slot == slot) {
        assertThat(write(key, draw.oneIn(2) ? ABSENT : "v" + values++)).as(key.name).isTrue();
      }
    }
  }

  /** Deletes all keys of a slot. */
  void delete(int slot) {
    for (Key key : keys.values()) {
      if (key.slot == slot) {
        assertThat(write(key, ABSENT)).as(key.name).isTrue();
      }
    }
  }

  private boolean write(Key key, String value) {
    return write(key, value, draw.of(cluster.nodes()));
  }

  private boolean write(Key key, String value, Service node) {
    String[] command =
        value.equals(ABSENT)
            ? new String[] {"GETDEL", key.name}
            : new String[] {"SET", key.name, value, "GET"};
    Reply reply = route(node, command);
    if (reply instanceof Reply.Failure(String error)) {
      if (!REFUSAL.matcher(error).matches()) {
        key.possible.add(value);
      }
      return false;
    }
    check(key, reply);
    key.possible.clear();
    key.possible.add(value);
    return true;
  }

  private boolean read(Key key, Service node) {
    Reply reply = route(node, "GET", key.name);
    if (reply instanceof Reply.Failure) {
      return false;
    }
    check(key, reply);
    return true;
  }

  private void check(Key key, Reply reply) {
    String value = reply instanceof Reply.Text(String text) ? text : ABSENT;
    assertThat(value).as("the value of %s", key.name).isIn(key.possible);
  }

  /**
   * Requires that every key can be reached and has a value that it may have. Call once the faults
   * have ended, so that no write is under way any more.
   */
  void survey() {
    for (Key key : keys.values()) {
      cluster.await(() -> {
        Reply reply = route(draw.of(cluster.nodes()), "GET", key.name);
        if (reply instanceof Reply.Failure(String error)) {
          return key.name + " cannot be reached: " + error;
        }
        check(key, reply);
        key.possible.clear();
        key.possible.add(reply instanceof Reply.Text(String text) ? text : ABSENT);
        return null;
      });
    }
  }

  /** Requires that each node has exactly the keys of its shard. Call when no slot is open. */
  void requireNoLeftovers() {
    Map<Integer, Shard> owners = new HashMap<>();
    keys.values().forEach(key -> owners.computeIfAbsent(key.slot, cluster::ownerOf));
    for (Shard shard : cluster.all) {
      Reply.Number count =
          new Reply.Number(
              keys.values().stream()
                  .filter(
                      key -> shard.equals(owners.get(key.slot)) && !key.possible.contains(ABSENT))
                  .count());
      for (Service node : shard.nodes()) {
        cluster.await(() -> {
          Reply size = node.call("DBSIZE");
          return size.equals(count) ? null : node + " has " + size + " keys, not " + count;
        });
        // On a replica, this also counts hidden copies.
        String stored =
            count.value() == 0 ? "(?s)(?!.*db0).*" : "(?s).*keys=" + count.value() + ",.*";
        cluster.await(() ->
            node.call("INFO", "keyspace") instanceof Reply.Text(String text) && text.matches(stored)
                ? null
                : node + " still stores copies");
      }
    }
  }

  private Reply route(Service first, String... command) {
    Service node = first;
    boolean isAsked = false;
    for (int redirects = 0; ; redirects++) {
      Reply reply = send(node, isAsked, command);
      if (redirects == REDIRECTS_MAX
          || !(reply instanceof Reply.Failure(String error))
          || !(error.startsWith("MOVED ") || error.startsWith("ASK "))) {
        world.trace("client: " + String.join(" ", command) + " on " + node + ": " + reply);
        return reply;
      }
      isAsked = error.startsWith("ASK ");
      node = cluster.at(error.substring(error.lastIndexOf(' ') + 1));
    }
  }

  private Reply send(Service node, boolean isAsked, String... command) {
    if (!node.isRunning()) {
      return new Reply.Failure("UNREACHABLE " + node);
    }
    try (RespClient client = world.connect(node.host)) {
      client.timeout(Duration.ofSeconds(1));
      if (isAsked && client.call("ASKING") instanceof Reply.Failure refusal) {
        return refusal;
      }
      if (command[0].equals("GET") && draw.oneIn(2)) {
        client.call("READONLY");
      }
      return client.call(command);
    } catch (IOException e) {
      return new Reply.Failure("DISCONNECTED " + e.getMessage());
    }
  }
}
