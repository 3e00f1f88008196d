package dev.millrace.engine.command.set;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Overwrites;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.value.set.MemberSet;
import dev.millrace.engine.value.set.SetType;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Holds the input sets of a set operation and stores its result. Each command group reuses one
 * instance.
 *
 * <p>Owned by: executor thread.
 */
final class SourceSets {
  private static final int RETAINED_CAPACITY = 64;
  private static final byte[] APPROX = "approx".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LIMIT = "limit".getBytes(StandardCharsets.US_ASCII);
  private static final CommandError NO_KEYS =
      new CommandError("ERR numkeys should be greater than 0");
  private static final CommandError TOO_MANY_KEYS =
      new CommandError("ERR Number of keys can't be greater than number of args");
  private static final CommandError NEGATIVE_LIMIT =
      new CommandError("ERR LIMIT can't be negative");

  private final SetType sets;
  private long[] entries = new long[8];
  private int count;
  private int missing;

  SourceSets(SetType sets) {
    this.sets = sets;
  }

  /**
   * Looks up the keys in arguments {@code [from, to)}.
   *
   * @throws CommandError WRONGTYPE if any of them is not a set
   */
  void find(Call call, int from, int to) {
    count = 0;
    missing = 0;
    if (entries.length > RETAINED_CAPACITY) {
      entries = new long[RETAINED_CAPACITY];
    }
    for (int i = from; i < to; i++) {
      add(SetCommands.find(call, i));
    }
  }

  /** Looks up the keys of a {@link SetCommands#counting} command; returns its limit, or 0. */
  long findCounted(Call call, boolean allowsApprox) {
    long keys = call.longArgument(1, NO_KEYS);
    if (keys < 1) {
      throw NO_KEYS;
    }
    if (keys > call.argc() - 2) {
      throw TOO_MANY_KEYS;
    }
    int options = 2 + (int) keys;
    long limit = 0;
    for (int i = options; i < call.argc(); i++) {
      if (i + 1 < call.argc() && call.is(i, LIMIT)) {
        limit = call.longArgument(++i, NEGATIVE_LIMIT);
        if (limit < 0) {
          throw NEGATIVE_LIMIT;
        }
      } else if (!allowsApprox || !call.is(i, APPROX)) {
        throw CommandError.SYNTAX;
      }
    }
    find(call, 2, options);
    return limit;
  }

  private void add(long entry) {
    if (count == entries.length) {
      entries = Arrays.copyOf(entries, count * 2);
    }
    entries[count++] = entry;
    missing += entry == 0 ? 1 : 0;
  }

  /** Number of input keys. */
  int count() {
    return count;
  }

  /** The input set at an index, or 0 if its key is missing. */
  long get(int index) {
    return entries[index];
  }

  /** Whether any input key is missing. */
  boolean hasMissing() {
    return missing > 0;
  }

  boolean isFirstRepeated() {
    for (int i = 1; i < count; i++) {
      if (entries[i] != 0 && entries[i] == entries[0]) {
        return true;
      }
    }
    return false;
  }

  /** Sorts the sets by size, starting at index {@code from}. */
  void sort(int from, boolean smallestFirst) {
    // Insertion sort: there are usually few sets, often already in order.
    for (int i = from + 1; i < count; i++) {
      long entry = entries[i];
      long size = size(entry);
      int j = i;
      while (j > from
          && (smallestFirst ? size(entries[j - 1]) > size : size(entries[j - 1]) < size)) {
        entries[j] = entries[j - 1];
        j--;
      }
      entries[j] = entry;
    }
  }

  /** Number of members in the set, or 0 if its key is missing. */
  long size(long entry) {
    return entry == 0 ? 0 : sets.size(entry);
  }

  /**
   * Stores the result in the command's first key, or deletes the key if the result is empty.
   * Replies with the result's size.
   *
   * @param event the keyspace event name
   */
  void store(Call call, MemberSet result, String event) {
    long size = result.size();
    Database database = call.database();
    long hash = call.keyHash(1);
    if (size == 0) {
      deleteTarget(call);
    } else {
      int before = Overwrites.before(call, 1);
      sets.store(result, database, call.address(1), call.length(1), hash);
      Overwrites.after(call, 1, before);
      call.changed();
      call.keyChanged(1);
      call.notify(KeyspaceEvents.SET, event, 1);
    }
    call.reply().integer(size);
  }

  /** Deletes the command's first key if it is there. */
  void deleteTarget(Call call) {
    if (call.database().delete(call.address(1), call.length(1), call.keyHash(1))) {
      call.changed();
      call.keyChanged(1);
      call.notify(KeyspaceEvents.GENERIC, "del", 1);
    }
  }
}
