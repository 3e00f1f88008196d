package dev.millrace.engine.simulation.life;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Service;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Writes to the master, and knows the keys that it must have. No key is written twice. A write
 * returns once every present node has it, so no later event may lose it.
 */
final class Dataset {
  private static final String KEY = Observer.KEY_PREFIX;
  private static final String OTHER_KEY = "{06S}other:";
  private static final String PADDING = "x".repeat(16 << 10);

  private final Operator operator;
  private final Nodes nodes;
  private final List<String> keys = new ArrayList<>();
  private int written;
  private long changedMillis;

  Dataset(Operator operator, Nodes nodes) {
    this.operator = operator;
    this.nodes = nodes;
  }

  int size() {
    return keys.size();
  }

  Set<String> keys() {
    return Set.copyOf(keys);
  }

  /** The time by which every present node had the latest change of the keys. */
  long changedMillis() {
    return changedMillis;
  }

  void add(int count) throws Exception {
    StringBuilder command = new StringBuilder("MSET");
    for (int i = 0; i < count; i++) {
      keys.add(KEY + ++written);
      command.append(' ').append(keys.getLast()).append(' ').append(written);
    }
    write(command.toString());
  }

  void deleteMost() throws Exception {
    write("DEL " + OTHER_KEY + " " + String.join(" ", takeMost()));
  }

  void expireMost() throws Exception {
    for (String key : takeMost()) {
      operator.order(nodes.master(), "PEXPIRE " + key + " 300");
    }
    Reply remaining = new Reply.Number(keys.size());
    operator.await("the keys expire", () -> nodes.master().call("DBSIZE").equals(remaining));
    settle();
  }

  private List<String> takeMost() {
    List<String> oldest = keys.subList(0, keys.size() * 4 / 5);
    List<String> taken = List.copyOf(oldest);
    oldest.clear();
    return taken;
  }

  void flush() throws Exception {
    keys.clear();
    write("FLUSHALL");
  }

  /** Lengthens the replication stream, and leaves the keys as they are. */
  void pad() throws Exception {
    operator.order(nodes.master(), "SET " + OTHER_KEY + " " + PADDING);
    dropBallast();
  }

  /** Writes this much to the replication stream at once, and leaves the keys as they are. */
  void peak(int bytes) throws Exception {
    for (int left = bytes; left > 0; left -= PADDING.length()) {
      operator.order(nodes.master(), "SET " + OTHER_KEY + " " + PADDING);
    }
    dropBallast();
  }

  /** Adds a value that does not compress, until {@link #dropBallast}. */
  void addBallast(int bytes, RandomGenerator random) throws Exception {
    byte[] value = new byte[bytes / 4 * 3];
    random.nextBytes(value);
    write("SET " + OTHER_KEY + " " + Base64.getEncoder().encodeToString(value));
  }

  void dropBallast() throws Exception {
    write("DEL " + OTHER_KEY);
  }

  /**
   * Tries a write on a partitioned master. No other node gets it, and its return must discard it.
   */
  void writeStray(Service master) {
    master.call("SET", OTHER_KEY + ++written, "stray");
  }

  private void write(String command) throws Exception {
    operator.order(nodes.master(), command);
    settle();
  }

  private void settle() throws Exception {
    nodes.settle();
    changedMillis = nodes.master().host.currentTimeMillis();
  }

  /** Requires that the master has exactly the known keys, and that its replicas equal it. */
  void check() throws Exception {
    Set<String> found = keysOfMaster();
    long lost = keys.stream().filter(key -> !found.contains(key)).count();
    long undeleted = found.size() + lost - keys.size();
    InvariantViolation.unless(
        lost == 0 && undeleted == 0,
        "writes are lost: the master %s lacks %d of %d keys, and has %d that were deleted",
        nodes.master(),
        lost,
        keys.size(),
        undeleted);
    Reply digest = operator.order(nodes.master(), "DEBUG DIGEST");
    for (Service replica : nodes.replicas()) {
      InvariantViolation.unless(
          operator.order(replica, "DEBUG DIGEST").equals(digest),
          "%s differs from its master %s",
          replica,
          nodes.master());
    }
  }

  private Set<String> keysOfMaster() throws Exception {
    Reply.Items reply = (Reply.Items) operator.order(nodes.master(), "KEYS " + KEY + "*");
    return reply.all().stream()
        .map(key -> ((Reply.Text) key).text())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
