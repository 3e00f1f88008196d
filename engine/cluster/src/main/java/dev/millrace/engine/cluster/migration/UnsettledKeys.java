package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.RecordStore;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.SentKeys;
import dev.millrace.engine.command.SlotRecordPing;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.plugin.PluginContext;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Commits the {@link SentKeys} of a shard with voters, so that its next leader knows them.
 *
 * <pre>
 *   replication-id slot:sent:name … slot:acknowledged:name …        names are hexadecimal
 * </pre>
 *
 * <p>A successor's stream may end between any two commands. So keys are listed as acknowledged
 * before their DEL, and a successor counts those that still exist as sent.
 *
 * <p>Owned by: executor thread.
 */
public final class UnsettledKeys implements SentKeys {
  /** From this many keys on, a MIGRATE in their slot must name one of them (law L7). */
  private static final int PER_SLOT_MAX = 1_000;

  private static final String SENT = "sent";
  private static final String ACKNOWLEDGED = "acknowledged";
  private static final Pattern WORD = Pattern.compile("(\\d{1,5}):(\\w+):((?:[0-9a-f]{2})*+)");

  private final Cluster cluster;
  private final PluginContext server;
  private final RecordStore stream;

  /** Empty unless this node leads. */
  private final Map<Integer, Set<String>> bySlot = new TreeMap<>();

  public UnsettledKeys(Cluster cluster, PluginContext server, RecordStore stream) {
    this.cluster = cluster;
    this.server = server;
    this.stream = stream;
  }

  /**
   * Takes over the keys of the former leader.
   *
   * @param adoption adopts the slot record and appends it
   */
  public void elected(Runnable adoption) {
    String text = server.keyspace().shardState().sentKeys();
    String[] words = text.split(" ", -1);
    // A leader that has not repeated the list may have moved its keys since.
    boolean isCurrent = stream.endsUnderSentKeys();
    if (isCurrent) {
      // Before the record, so that the list stays current wherever a crash ends the stream.
      commit(stream.replicationId() + text.substring(words[0].length()));
    }
    adoption.run();
    bySlot.clear();
    for (int i = 1; i < words.length; i++) {
      Matcher word = WORD.matcher(words[i]);
      if (word.matches()
          && ((isCurrent && word.group(2).equals(SENT)) || exists(decode(word.group(3))))) {
        namesOf(Integer.parseInt(word.group(1))).add(word.group(3));
      }
    }
    if (!text.isEmpty()) {
      append("");
    }
  }

  public void deposed() {
    bySlot.clear();
  }

  @Override
  public boolean tracks(int slot) {
    return server.replication().commit().isSynchronous()
        && cluster.slots().migratingTo(slot) != null;
  }

  /** Whether a slot is being migrated, and has such keys. */
  public boolean hasAny(int slot) {
    return !bySlot.isEmpty() && bySlot.containsKey(slot) && tracks(slot);
  }

  @Override
  public boolean contains(int slot, byte[] key) {
    return hasAny(slot) && bySlot.getOrDefault(slot, Set.of()).contains(encode(key));
  }

  /** The keys of a slot, including those that have been deleted here. */
  public List<byte[]> of(int slot) {
    return hasAny(slot) ? namesOf(slot).stream().map(UnsettledKeys::decode).toList() : List.of();
  }

  /** How many keys of a slot remain only as a copy that the target may have. */
  public long deleted(int slot) {
    return hasAny(slot) ? of(slot).stream().filter(key -> !exists(key)).count() : 0;
  }

  @Override
  public void add(int slot, List<byte[]> keys) {
    Set<String> names = namesOf(slot);
    List<String> added = keys.stream().map(UnsettledKeys::encode).toList();
    if (names.size() >= PER_SLOT_MAX && added.stream().noneMatch(names::contains)) {
      throw new CommandError(
          "ERR MIGRATE has failed for too many keys of this slot; first migrate those that CLUSTER"
              + " GETKEYSINSLOT lists");
    }
    if (names.addAll(added)) {
      append("");
    }
  }

  @Override
  public void settle(int slot, List<byte[]> keys, Runnable deletion) {
    StringBuilder acknowledged = new StringBuilder();
    for (byte[] key : keys) {
      String name = encode(key);
      namesOf(slot).remove(name);
      acknowledged.append(word(slot, ACKNOWLEDGED, name));
    }
    append(acknowledged.toString());
    deletion.run();
    append("");
  }

  private Set<String> namesOf(int slot) {
    return bySlot.computeIfAbsent(slot, _ -> new LinkedHashSet<>());
  }

  private void append(String acknowledged) {
    BitSet owned = cluster.slots().of(cluster.nodes().self());
    bySlot.values().removeIf(Set::isEmpty);
    bySlot.keySet().removeIf(slot -> !owned.get(slot));
    StringBuilder words = new StringBuilder();
    bySlot.forEach((slot, names) -> names.forEach(name -> words.append(word(slot, SENT, name))));
    words.append(acknowledged);
    commit(words.isEmpty() ? "" : stream.replicationId() + words);
  }

  private void commit(String text) {
    server.replication().pingNow(SlotRecordPing.sentKeysArgument(text));
    server.keyspace().shardState(server.keyspace().shardState().withSentKeys(text));
  }

  private static String word(int slot, String state, String name) {
    return " " + slot + ":" + state + ":" + name;
  }

  private boolean exists(byte[] key) {
    Keyspace keyspace = server.keyspace();
    try (Region name = new Region(key.length + 1L)) {
      Memory.put(name.address(), key, 0, key.length);
      long hash = keyspace.hash(name.address(), key.length);
      return keyspace.database(0).findIncludingExpired(name.address(), key.length, hash) != 0;
    }
  }

  private static String encode(byte[] key) {
    return HexFormat.of().formatHex(key);
  }

  private static byte[] decode(String name) {
    return HexFormat.of().parseHex(name);
  }
}
