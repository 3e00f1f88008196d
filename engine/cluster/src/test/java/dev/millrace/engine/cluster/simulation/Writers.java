package dev.millrace.engine.cluster.simulation;

import static dev.millrace.engine.simulation.InvariantViolation.unless;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Clients that write to a few keys on every node that may accept it, as clients with stale slot
 * maps do. Each write sets a new bit and reads the key, so its reply shows all writes that the node
 * has.
 *
 * <p>Replication is asynchronous. A write is <em>safe</em> once all replicas have it, unless the
 * master has replicas and is already marked as failed.
 */
final class Writers implements Member.Observer {
  private static final int KEYS = 6;

  /** A key, and its safe writes. */
  record Key(String name, int slot, AtomicInteger writes, BitSet safe) {}

  final List<Key> keys = new ArrayList<>();
  private final Deployment cluster;
  private final List<Writer> writers = new ArrayList<>();
  private final Set<Member> candidates = new HashSet<>();
  private boolean checksSafeWrites;
  private int pauseMillis = 200;

  Writers(Deployment cluster) {
    this.cluster = cluster;
  }

  /** Starts writing to keys that are spread evenly, so that every master has one. */
  void start() {
    for (int i = 0; keys.size() < KEYS; i++) {
      int slot = slotOf("k" + i);
      if (Math.abs(slot - (2 * keys.size() + 1) * NodeTable.SLOTS / (2 * KEYS)) < 500) {
        keys.add(new Key("k" + i, slot, new AtomicInteger(), new BitSet()));
        cluster.nodes.forEach(node -> writers.add(new Writer(node, keys.getLast())));
      }
    }
    cluster.after(
        0,
        () -> {
          while (true) {
            Key key = cluster.draw.of(keys);
            writers.stream().filter(writer -> writer.key.equals(key)).forEach(Writer::writeIfDue);
            cluster.sleepUpTo(pauseMillis);
          }
        });
  }

  /** The CRC16 of the cluster specification. */
  static int slotOf(String key) {
    int crc = 0;
    for (byte each : key.getBytes(StandardCharsets.US_ASCII)) {
      crc ^= each << 8;
      for (int bit = 0; bit < 8; bit++) {
        crc = (crc << 1) ^ ((crc & 0x8000) == 0 ? 0 : 0x1021);
      }
    }
    return crc & (NodeTable.SLOTS - 1);
  }

  void pauseUpTo(int millis) {
    pauseMillis = millis;
  }

  /** From now on, no safe write may be lost. A forced failover does not promise that. */
  void checkSafeWrites() {
    checksSafeWrites = true;
  }

  /** Requires that the successor serves all that the master has acknowledged so far. */
  void handedOver(Member master, Member successor) {
    for (int i = 0; i < KEYS; i++) {
      writersTo(successor).get(i).owed = writersTo(master).get(i).acknowledged;
    }
  }

  private List<Writer> writersTo(Member node) {
    return writers.stream().filter(writer -> writer.node == node).toList();
  }

  @Override
  public void sent(Member node, Host to, Packet packet) {
    if (packet.type() == PacketType.VOTE_REQUEST) {
      candidates.add(node);
    }
  }

  @Override
  public void saved(Member node, NodeTable before, NodeTable now) {
    if (!now.self().master().equals(before.self().master())) {
      candidates.remove(node);
      if (now.self().isReplica()) {
        restored(node);
      }
    }
  }

  @Override
  public void restored(Member node) {
    for (Writer writer : writersTo(node)) {
      writer.acknowledged = new BitSet();
      writer.owed = new BitSet();
    }
  }

  /** Requires a new safe write to every key. */
  void requireProgress() {
    checkSafeWrites();
    pauseUpTo(20);
    for (Key key : keys) {
      int before = key.writes.get();
      cluster.await("slot " + key.slot + " accepts no writes", () -> key.safe.length() > before);
    }
  }

  /** The connection for one key to one node. */
  private final class Writer {
    final Member node;
    final Key key;
    BitSet acknowledged = new BitSet();
    BitSet owed = new BitSet();
    private @Nullable RespClient client;
    private boolean isBusy;
    private boolean wasAccepted;

    Writer(Member node, Key key) {
      this.node = node;
      this.key = key;
    }

    void writeIfDue() {
      if (!isBusy
          && (wasAccepted
              || node.self().slots().get(key.slot)
              || candidates.contains(node)
              || cluster.draw.oneIn(30))) {
        isBusy = true;
        wasAccepted = false;
        cluster.after(0, this::connectAndWrite);
      }
    }

    private void connectAndWrite() {
      try {
        client = client == null ? cluster.world.connect(node.service.host) : client;
        write(client);
      } catch (IOException disconnected) {
        client = null;
      }
      isBusy = false;
    }

    private void write(RespClient open) throws IOException {
      int bit = key.writes.getAndIncrement();
      BitSet safeBefore = (BitSet) key.safe.clone();
      boolean wasMaster = node.self().isMaster();
      open.send("MULTI");
      open.send("SETBIT", key.name, Integer.toString(bit ^ 7), "1"); // BitSet's order of bits
      open.send("GET", key.name);
      open.send("EXEC");
      List<Reply> replies = List.of(open.read(), open.read(), open.read(), open.read());
      if (!(replies.getLast() instanceof Reply.Items(List<Reply> results)
          && results.getLast() instanceof Reply.Text(String value))) {
        return;
      }
      wasAccepted = true;
      BitSet found = BitSet.valueOf(value.getBytes(StandardCharsets.ISO_8859_1));
      acknowledged = node.self().isMaster() ? found : new BitSet();
      unless(
          wasMaster || node.self().isMaster(),
          "%s accepts a write, but is a replica on its disk",
          node);
      requireAll(owed, found, "in a coordinated failover");
      owed = new BitSet();
      if (checksSafeWrites && becomesSafe(open)) {
        requireAll(safeBefore, found, "that were safe");
        key.safe.set(bit);
      }
    }

    private void requireAll(BitSet expected, BitSet found, String which) {
      BitSet lost = (BitSet) expected.clone();
      lost.andNot(found);
      unless(lost.isEmpty(), "%s has lost writes %s: %s in slot %d", node, which, lost, key.slot);
    }

    private boolean becomesSafe(RespClient open) throws IOException {
      long replicas = replicas();
      String id = node.id();
      // A master that has been deposed since the write has no replicas either.
      return (replicas == 0 && node.self().isMaster())
          || (replicas > 0
              && cluster.where(other -> other.saved().row(id).hasFailed()).isEmpty()
              && open.call("WAIT", Long.toString(replicas), "300")
                  instanceof Reply.Number(long count)
              && count >= Math.max(replicas, replicas()));
    }

    /** The master's own list may be out of date, and so may those of its replicas. */
    private long replicas() {
      String id = node.id();
      long listed = node.saved().rows().stream().filter(row -> row.master().equals(id)).count();
      return Math.max(listed, cluster.replicasOf(node).size());
    }
  }
}
