package dev.millrace.tools.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.restore.ServerHistory;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * A model of a master and its clock. All writes are APPENDs, so any lost, duplicated or reordered
 * write changes the dataset.
 */
final class ModelMaster implements InstantSource {
  private static final Pattern APPEND =
      Pattern.compile("APPEND\r\n\\$\\d+\r\n(\\w+)\r\n\\$\\d+\r\n(\\w+)\r\n");

  /** The master's replication ID and replication stream at the end of one second. */
  private record State(ReplicationId id, String stream) {}

  private final NavigableMap<Long, State> seconds = new TreeMap<>();
  private final Map<String, Long> previousIds = new HashMap<>();
  private long second = 1_700_000_000L;
  private int masters;
  private int writes;
  private ReplicationId id = nextId();
  private String stream = "";
  private long keptFrom;

  private ReplicationId nextId() {
    return new ReplicationId("%040x".formatted(++masters));
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(second * 1000 + 999);
  }

  long second() {
    return second;
  }

  ReplicationId id() {
    return id;
  }

  long offset() {
    return stream.length();
  }

  /** Advances the clock by one second and performs {@code count} writes. */
  void tick(int count) {
    second++;
    for (int i = 0; i < count; i++) {
      List<String> command = List.of("APPEND", "k" + ++writes % 7, "v" + writes);
      stream += new String(RequestWriter.encode(ISO_8859_1, command), ISO_8859_1);
    }
    seconds.put(second, new State(id, stream));
  }

  /** Advances the clock by {@code count} seconds without recording any {@link TimeMark}. */
  void skip(long count) {
    second += count;
  }

  /** Simulates promoting a replica that lacks the last {@code lostWrites} writes. */
  void failOver(int lostWrites) {
    for (int i = 0; i < lostWrites && !stream.isEmpty(); i++) {
      stream = stream.substring(0, stream.lastIndexOf('*'));
    }
    previousIds.put(id.hex(), offset());
    previousIds.replaceAll((_, upTo) -> Math.min(upTo, offset()));
    keptFrom = Math.min(keptFrom, offset());
    id = nextId();
  }

  void restartEmpty() {
    previousIds.clear();
    stream = "";
    keptFrom = 0;
    id = nextId();
  }

  /** Simulates AOF retention deleting the whole replication stream written so far. */
  void pruneStream() {
    keptFrom = offset();
  }

  ServerHistory history() {
    Map<String, Long> all = new HashMap<>(previousIds);
    all.put(id.hex(), offset());
    return new ServerHistory(all);
  }

  boolean canPartialResync(ReplicationId requested, long offset) {
    return offset >= keptFrom && offset <= history().validUpTo().getOrDefault(requested.hex(), -1L);
  }

  byte[] streamFrom(long offset) {
    return stream.substring((int) offset).getBytes(ISO_8859_1);
  }

  /**
   * Returns a {@link TimeMark} (a time and its replication offset) for each recorded second after
   * {@code known}. Omits the seconds before the latest change of replication ID.
   */
  List<TimeMark> marksAfter(TimeMark known) {
    return seconds.tailMap(known.millis() / 1000, false).entrySet().stream()
        .filter(state -> state.getValue().id.equals(id))
        .map(state ->
            new TimeMark(
                state.getValue().stream.length(),
                state.getKey() * 1000 + 999,
                TimeMark.Origin.MASTER))
        .filter(mark -> mark.offset() >= known.offset())
        .toList();
  }

  /** Returns the dataset as an RDB with 14-bit length encoding and no checksum. */
  byte[] dataset() {
    StringBuilder rdb = new StringBuilder("REDIS0010");
    replay(new TreeMap<>(), stream)
        .forEach((key, value) ->
            rdb.append('\0').append(lengthPrefixed(key)).append(lengthPrefixed(value)));
    return (rdb + "\u00ff" + "\0".repeat(8)).getBytes(ISO_8859_1);
  }

  private static String lengthPrefixed(String text) {
    return "" + (char) (0x40 | text.length() >> 8) + (char) (text.length() & 0xff) + text;
  }

  Map<String, String> dataAt(long atSecond) {
    return replay(new TreeMap<>(), seconds.floorEntry(atSecond).getValue().stream);
  }

  /** Rebuilds the dataset at a restore point from the base snapshot and segments. */
  static Map<String, String> dataOf(RestorePoint point) throws IOException {
    byte[] rdb = Files.readAllBytes(Objects.requireNonNull(point.baseFile()));
    Map<String, String> data = new TreeMap<>();
    for (int at = "REDIS0010".length(); rdb[at] == 0; ) {
      String key = stringAt(rdb, at + 1);
      String value = stringAt(rdb, at + 3 + key.length());
      data.put(key, value);
      at += 5 + key.length() + value.length();
    }
    for (int part = 0; part < point.parts(); part++) {
      point.read(
          part,
          (_, bytes) -> replay(data, new String(bytes.toArray(ValueLayout.JAVA_BYTE), ISO_8859_1)));
    }
    return data;
  }

  private static String stringAt(byte[] rdb, int at) {
    int length = (rdb[at] & 0x3f) << 8 | (rdb[at + 1] & 0xff);
    return new String(Arrays.copyOfRange(rdb, at + 2, at + 2 + length), ISO_8859_1);
  }

  private static Map<String, String> replay(Map<String, String> data, String commands) {
    APPEND
        .matcher(commands)
        .results()
        .forEach(write -> data.merge(write.group(1), write.group(2), String::concat));
    return data;
  }
}
