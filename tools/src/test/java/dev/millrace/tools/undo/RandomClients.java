package dev.millrace.tools.undo;

import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.tools.Replies;
import dev.millrace.tools.Waits;
import dev.millrace.tools.undo.UndoModel.ModelKey;
import dev.millrace.tools.undo.UndoModel.Unit;
import dev.millrace.tools.undo.UndoModel.Write;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Sends random commands, transactions and scripts to a source and a target, and records them. */
final class RandomClients {
  private static final int NAMES = 24;
  private static final int OTHER_NAMES = 3;

  private static final List<String> COMMANDS =
      List.of(
          "SET",
          "SET",
          "HSET",
          "HSET",
          "DEL",
          "RENAME",
          "MOVE",
          "PEXPIREAT",
          "APPEND",
          "HINCRBY",
          "UNLINK");

  private record Request(List<String> words, List<ModelKey> keys) {
    String storedName() {
      return words.getFirst().equals("PEXPIRE") ? "PEXPIREAT" : words.getFirst();
    }
  }

  final List<Unit> units = new ArrayList<>();

  private final SplittableRandom random;
  private final Peer source;

  /** The target's server for the hash tags {@code b} and {@code a}. */
  private final List<Peer> targets;

  private final int databases;
  private final List<ModelKey> keys = new ArrayList<>();

  RandomClients(long seed, Peer source, List<Peer> targets, int databases) {
    this.random = new SplittableRandom(seed);
    this.source = source;
    this.targets = targets;
    this.databases = databases;
    for (int database = 0; database < databases; database++) {
      for (int number = 0; number < names(); number++) {
        keys.add(keyOf(database, 0, number));
        keys.add(keyOf(database, 1, number));
      }
    }
  }

  private int names() {
    return 3 * NAMES / databases;
  }

  private static ModelKey keyOf(int database, int shard, int number) {
    String prefix = number < OTHER_NAMES ? "tmp" : "user";
    return new ModelKey(database, prefix + ":{" + "ba".charAt(shard) + "}:" + number);
  }

  private Peer targetOf(ModelKey key) {
    return targets.get(key.name().contains("{b}") ? 0 : 1);
  }

  /** Gives most keys a value. */
  void fill() {
    for (ModelKey key : keys) {
      if (random.nextInt(5) > 0) {
        run(List.of(request(random.nextBoolean() ? "SET" : "HSET", key, key)), false, true);
      }
    }
  }

  /** Sends one unit of any kind. */
  void write(boolean isInPeriod) {
    int database = random.nextInt(databases);
    int shard = random.nextInt(2);
    ModelKey key = keyOf(database, shard, random.nextInt(names()));
    if (random.nextInt(15) == 0) {
      run(
          List.of(new Request(List.of("PEXPIRE", key.name(), "5"), List.of(key))),
          isInPeriod,
          true);
      Waits.pause(10);
      // A read makes each server delete it.
      valueOn(source, key);
      valueOn(targetOf(key), key);
      return;
    }
    List<Request> requests = new ArrayList<>();
    for (int left = random.nextInt(4) == 0 ? 3 : 1; left > 0; left--) {
      ModelKey other = keyOf(database, shard, random.nextInt(names()));
      requests.add(request(COMMANDS.get(random.nextInt(COMMANDS.size())), key, other));
      key = random.nextBoolean() ? key : other;
    }
    run(requests, isInPeriod, true);
  }

  /** Changes a value on the target only, as if the source lagged. */
  void writeLate() {
    ModelKey key = keys.get(random.nextInt(keys.size()));
    run(List.of(request(random.nextBoolean() ? "APPEND" : "HINCRBY", key, key)), false, false);
  }

  /** Flushes the last database during the period. */
  void flush() {
    List<ModelKey> flushed = keys.stream().filter(key -> key.database() == databases - 1).toList();
    units.add(new Unit(true, List.of(new Write("FLUSHDB", flushed)), valuesOf(flushed)));
    for (Peer server : Stream.concat(Stream.of(source), targets.stream()).distinct().toList()) {
      server.client().text("SELECT", databases - 1);
      server.client().text("FLUSHDB");
    }
  }

  private Request request(String command, ModelKey key, ModelKey other) {
    String name = key.name();
    String value = "v" + random.nextInt(1_000_000);
    ModelKey moved = new ModelKey((key.database() + 1) % databases, name);
    return switch (command) {
      case "HSET" ->
          new Request(List.of(command, name, "f" + random.nextInt(3), value), List.of(key));
      case "HINCRBY" -> new Request(List.of(command, name, "n", "1"), List.of(key));
      case "APPEND" -> new Request(List.of(command, name, value), List.of(key));
      case "UNLINK" -> new Request(List.of(command, name), List.of(key));
      case "PEXPIREAT" ->
          new Request(
              List.of(command, name, "9000000" + random.nextInt(100_000, 999_999)), List.of(key));
      case String _ when command.matches("DEL|RENAME") && !key.equals(other) ->
          new Request(List.of(command, name, other.name()), List.of(key, other));
      case String _ when command.equals("MOVE") && databases > 1 ->
          new Request(List.of(command, name, "" + moved.database()), List.of(key, moved));
      default -> new Request(List.of("SET", name, value), List.of(key));
    };
  }

  private void run(List<Request> requests, boolean isInPeriod, boolean reachesSource) {
    ModelKey first = requests.getFirst().keys.getFirst();
    Map<ModelKey, String> before =
        valuesOf(requests.stream().flatMap(request -> request.keys.stream()).toList());
    boolean isScript = random.nextBoolean();
    List<?> replies = send(targetOf(first), first.database(), requests, isScript);
    if (reachesSource && !targets.contains(source)) {
      send(source, first.database(), requests, isScript);
    }
    List<Write> writes =
        IntStream.range(0, requests.size())
            .filter(i -> hasWritten(requests.get(i).words.getFirst(), replies.get(i)))
            .mapToObj(i -> new Write(requests.get(i).storedName(), requests.get(i).keys))
            .toList();
    units.add(new Unit(isInPeriod, writes, before));
  }

  private static boolean hasWritten(String command, Object reply) {
    return !(reply instanceof RespError) && (command.equals("HSET") || !reply.equals(0L));
  }

  private static List<?> send(Peer server, int database, List<Request> requests, boolean isScript) {
    RespClient client = server.client();
    client.text("SELECT", database);
    if (isScript) {
      String calls =
          requests.stream()
              .map(request -> "redis.pcall('" + String.join("','", request.words) + "')")
              .collect(Collectors.joining(","));
      String key = requests.getFirst().keys.getFirst().name();
      return Replies.list(client.call("EVAL", "return {" + calls + "}", 1, key));
    }
    client.text("MULTI");
    requests.forEach(request -> client.text(request.words.toArray()));
    return Replies.list(client.call("EXEC"));
  }

  /** All values on the target. */
  Map<ModelKey, String> values() {
    return valuesOf(keys);
  }

  private Map<ModelKey, String> valuesOf(List<ModelKey> wanted) {
    Map<ModelKey, String> values = new HashMap<>();
    wanted.forEach(key -> values.put(key, valueOn(targetOf(key), key)));
    return values;
  }

  private static String valueOn(Peer server, ModelKey key) {
    RespClient client = server.client();
    client.text("SELECT", key.database());
    String type = client.text("TYPE", key.name());
    if (type.equals(UndoModel.ABSENT)) {
      return type;
    }
    String expiry = " until " + client.text("PEXPIRETIME", key.name());
    if (type.equals("string")) {
      return client.text("GET", key.name()) + expiry;
    }
    List<?> pairs = Replies.list(client.call("HGETALL", key.name()));
    Map<String, String> fields = new TreeMap<>();
    for (int i = 0; i < pairs.size(); i += 2) {
      fields.put(RespClient.render(pairs.get(i)), RespClient.render(pairs.get(i + 1)));
    }
    return fields + expiry;
  }
}
