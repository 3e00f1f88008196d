package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.Session;
import dev.millrace.tools.resp.SlotRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * One of the two datasets: a server, or the masters of a cluster.
 *
 * <p>Owned by: one thread.
 */
final class Side implements AutoCloseable {
  private static final Pattern DATABASE = Pattern.compile("(?m)^db(\\d+):(?:keys=(\\d{1,15}))?");

  private final Map<Address, Node> nodes = new LinkedHashMap<>();
  private final Node[] bySlot = new Node[SlotHashing.SLOTS];
  private Region name = new Region(1024);
  private boolean lacksDatabase;

  void connect(List<SlotRange> ranges, Login login, int timeoutSeconds) throws IOException {
    for (SlotRange range : ranges) {
      Address master = range.master();
      if (!nodes.containsKey(master)) {
        nodes.put(master, new Node(new Session(login, master, timeoutSeconds)));
      }
      Arrays.fill(bySlot, range.first(), range.last() + 1, nodes.get(master));
    }
  }

  /** The servers that have the selected database. */
  List<Node> nodes() {
    return lacksDatabase ? List.of() : List.copyOf(nodes.values());
  }

  List<Session> sessions() {
    return nodes.values().stream().map(node -> node.session).toList();
  }

  /** Whether a server belongs to both sides. */
  boolean overlaps(Side other) {
    return nodes.values().stream()
        .anyMatch(node ->
            other.nodes.values().stream().anyMatch(its -> its.session.isSameServer(node.session)));
  }

  /** The number of keys in each database that has any. */
  Map<Integer, Long> databases() throws IOException {
    Map<Integer, Long> keys = new TreeMap<>();
    for (Node node : nodes.values()) {
      DATABASE
          .matcher(node.call("INFO", "keyspace").text())
          .results()
          .forEach(line ->
              keys.merge(
                  Integer.valueOf(line.group(1)),
                  Long.valueOf(Objects.toString(line.group(2), "0")),
                  Long::sum));
    }
    return keys;
  }

  /** Selects a database. One that this side does not have counts as empty. */
  void select(int database) throws IOException {
    lacksDatabase = false;
    try {
      for (Node node : nodes.values()) {
        node.session.configure("SELECT", Integer.toString(database));
      }
    } catch (ErrorReply e) {
      if (databases().containsKey(database)) {
        throw e;
      }
      lacksDatabase = true;
    }
  }

  List<Reading> read(List<String> keys, Consumer<KeyReader> what) throws IOException {
    List<Reading> readings = keys.stream().map(Reading::new).toList();
    for (Reading reading : readings) {
      if (lacksDatabase) {
        reading.type = Reading.MISSING;
      } else {
        what.accept(new KeyReader(ownerOf(reading.key), reading));
      }
    }
    for (Node node : nodes.values()) {
      node.drain();
    }
    return readings;
  }

  private Node ownerOf(String key) {
    if (name.bytes() < key.length()) {
      name = name.exchange(key.length());
    }
    Memory.put(name.address(), key.getBytes(ISO_8859_1), 0, key.length());
    Node owner = bySlot[SlotHashing.slot(name.address(), key.length())];
    return owner != null ? owner : nodes().getFirst();
  }

  /** An INFO field of each server; empty for one that lacks it. */
  List<String> info(String section, String field) throws IOException {
    List<String> values = new ArrayList<>();
    for (Node node : nodes.values()) {
      values.add(node.session.connection().info(section).text(field));
    }
    return values;
  }

  @Override
  public void close() throws IOException {
    name.close();
    for (Node node : nodes.values()) {
      node.session.close();
    }
  }
}
