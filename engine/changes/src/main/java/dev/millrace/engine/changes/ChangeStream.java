package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.part.OwnDataset;
import dev.millrace.engine.persistence.ArrivalTimes;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.value.StreamType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The changes as a stream of ours. It has the groups for good, and of the entries those that the
 * present command is about: {@link Layout} lays them out before the command runs.
 *
 * <p>An entry's ID is where its change begins in the replication stream.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class ChangeStream implements AutoCloseable {
  /** As many pending entries XAUTOCLAIM looks at for one that it claims. */
  private static final int LOOKS_PER_CLAIM = 10;

  private static final int CLAIMED_UNLESS_SAID = 100;

  /** L7: what a group has to acknowledge is in memory. */
  private static final long PENDING_MAX = 1_000_000;

  private static final int GROUP = 2;

  /** Where XCLAIM's IDs begin, and XAUTOCLAIM's first. */
  private static final int CLAIMED = 5;

  private final SegmentedLog log;
  private final OwnDataset dataset;
  private final Region key;
  private final byte[] name;
  private final long hash;
  private final Layout layout;
  private final Groups groups;

  /** What keeps a command from being run; its message is the reply. */
  static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1;

    RefusedException(String reply) {
      super(reply);
    }
  }

  /**
   * Shows a log under a name.
   *
   * @param times by when which part of it was written
   */
  ChangeStream(
      SegmentedLog log,
      LongSupplier committed,
      OwnDataset dataset,
      byte[] name,
      ArrivalTimes times) {
    this.log = log;
    this.dataset = dataset;
    this.name = name;
    key = new Region(name.length);
    Memory.put(key.address(), name, 0, name.length);
    hash = dataset.keyspace().hash(key.address(), name.length);
    StreamType type = dataset.types().streams();
    long _ = type.create(database(), key.address(), name.length, hash);
    layout = new Layout(log, committed, dataset.commands(), times, type, this::stream);
    groups = new Groups(type.groups(), this::stream);
  }

  private Database database() {
    return dataset.keyspace().database(0);
  }

  /** It is another one after its groups were loaded. */
  private long stream() {
    return StreamType.of(database().glance(key.address(), name.length, hash));
  }

  Groups groups() {
    return groups;
  }

  /** Up to where changes are shown. */
  long end() {
    return layout.end();
  }

  /** Up to where the log was read last. */
  long readTo() {
    return layout.readTo();
  }

  /** Its groups, as DUMP has them. */
  byte[] dump() {
    layout.clear();
    byte[] reply = bytes(dataset.answer(2, List.of(Words.bytes("DUMP"), name)));
    int begin = Words.text(reply).indexOf('\n') + 1;
    return Arrays.copyOfRange(reply, begin, reply.length - 2);
  }

  /** Takes up the groups that {@link #dump} gave; returns what is wrong with them, or nothing. */
  String restore(byte[] dump) {
    layout.clear();
    List<byte[]> command =
        List.of(Words.bytes("RESTORE"), name, Words.bytes("0"), dump, Words.bytes("REPLACE"));
    String reply = Words.text(bytes(dataset.answer(2, command))).strip();
    return reply.startsWith("-") ? reply.substring(1) : "";
  }

  private static byte[] bytes(ReplyBuffer reply) {
    byte[] all = reply.chainToArray();
    reply.discardChain();
    return all;
  }

  /**
   * Runs a command.
   *
   * @param words without a {@code $}, see {@link Words#since}
   */
  ReplyBuffer answer(int protocol, List<byte[]> words) throws IOException, RefusedException {
    Words about = Words.of(words);
    boolean done = false;
    try {
      ReplyBuffer reply = run(protocol, words, about);
      done = true;
      return reply;
    } finally {
      if (!done) {
        // Nobody knows how far it came.
        layout.clear();
      }
      layout.pause();
    }
  }

  private ReplyBuffer run(int protocol, List<byte[]> words, Words about)
      throws IOException, RefusedException {
    return switch (about.name()) {
      case "xinfo" ->
          Words.at(words, 1).equals("groups")
              ? dataset.write(protocol, groups::tell)
              : dataset.answer(protocol, words);
      default -> dataset.answer(protocol, prepared(words, about));
    };
  }

  /** Lays out what a command is about; returns it as it is to run. */
  private List<byte[]> prepared(List<byte[]> words, Words about)
      throws IOException, RefusedException {
    switch (about.name()) {
      case "xread" -> {
        layFrom(Words.behind(word(words, about.streams() + 2)), about.count(), "the ID");
      }
      case "xreadgroup" -> {
        return preparedForGroup(words, about);
      }
      case "xrange" ->
          requireAll(
              about,
              layout.layFrom(
                  Words.from(word(words, 2)), Words.upTo(word(words, 3)), about.count()));
      case "xrevrange" ->
          requireAll(
              about,
              layout.layLast(
                  Words.from(word(words, 3)), Words.upTo(word(words, 2)), about.count()));
      case "xclaim" -> layAll(Words.offsets(words, CLAIMED));
      case "xautoclaim" -> {
        long count = about.count() == 0 ? CLAIMED_UNLESS_SAID : about.count();
        long from = Words.from(word(words, CLAIMED));
        layAll(
            groups.pending(
                word(words, GROUP), from, LOOKS_PER_CLAIM * Math.min(count, Layout.ENTRIES_MAX)));
      }
      default -> {
        // It is about groups, and not about entries.
      }
    }
    return words;
  }

  private static byte[] word(List<byte[]> words, int index) {
    return index < words.size() ? words.get(index) : new byte[0];
  }

  private void layFrom(long first, long count, String who) throws IOException, RefusedException {
    long held = log.held().start();
    if (first > 1 && first < held) {
      throw new RefusedException(
          "the AOF starts at offset "
              + held
              + ", and "
              + who
              + " is before that: the changes in between are lost to this reader. Read from 0 to"
              + " continue at the oldest retained change");
    }
    boolean _ = layout.layFrom(first, Long.MAX_VALUE, count);
  }

  private List<byte[]> preparedForGroup(List<byte[]> words, Words about)
      throws IOException, RefusedException {
    byte[] group = word(words, GROUP);
    byte[] id = word(words, about.streams() + 2);
    if (Words.text(id).equals(">")) {
      if (groups.pending(group) >= PENDING_MAX) {
        throw new RefusedException(
            "the group has "
                + PENDING_MAX
                + " unacknowledged changes: XACK them, or read with NOACK");
      }
      layFrom(groups.last(group) + 1, about.count(), "the group's last delivered ID");
      return words;
    }
    long most = about.count() == 0 ? Layout.ENTRIES_MAX : about.count();
    List<Long> pending = groups.pending(group, word(words, GROUP + 1), Words.behind(id), most);
    int laid = layout.layOnly(pending);
    if (laid == pending.size() && laid < Layout.ENTRIES_MAX) {
      return words;
    }
    // What is not laid out would seem to be deleted.
    List<byte[]> fewer = new ArrayList<>(words);
    fewer.addAll(
        about.streams(), List.of(Words.bytes("COUNT"), Words.bytes(Integer.toString(laid))));
    return fewer;
  }

  private void layAll(List<Long> offsets) throws IOException, RefusedException {
    if (layout.layOnly(offsets) < offsets.size()) {
      throw new RefusedException("too many changes in one request: request fewer");
    }
  }

  private static void requireAll(Words about, boolean all) throws RefusedException {
    if (!all) {
      throw new RefusedException(
          "this range exceeds the limit of "
              + Layout.ENTRIES_MAX
              + " changes or 16 MB per reply: "
              + (about.count() == 0 ? "use COUNT" : "use a lower COUNT"));
    }
  }

  @Override
  public void close() throws IOException {
    groups.close();
    layout.close();
    key.close();
  }
}
