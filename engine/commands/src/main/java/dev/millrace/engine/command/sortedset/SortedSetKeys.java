package dev.millrace.engine.command.sortedset;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.command.Overwrites;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealParser;
import dev.millrace.engine.value.sortedset.SortedSetBuilder;
import dev.millrace.engine.value.sortedset.SortedSetCursor;
import dev.millrace.engine.value.sortedset.SortedSetType;
import java.nio.charset.StandardCharsets;

/**
 * Key lookup, argument parsing and result storage shared by the sorted set commands.
 *
 * <p>Owned by: executor thread.
 */
public final class SortedSetKeys {
  private static final int MEMBERS_PER_EFFECT = 512;
  private static final byte[] ZADD = "ZADD".getBytes(StandardCharsets.US_ASCII);

  final SortedSetType type;
  private final RealParser parser = new RealParser();

  public SortedSetKeys(SortedSetType type) {
    this.type = type;
  }

  public SortedSetType type() {
    return type;
  }

  /**
   * Looks up a sorted set for reading; returns 0 if it is missing.
   *
   * @throws CommandError WRONGTYPE
   */
  public long find(Call call, int argument) {
    return require(
        call.database()
            .find(call.address(argument), call.length(argument), call.keyHash(argument)));
  }

  /**
   * Looks up a sorted set for writing; returns 0 if it is missing.
   *
   * @throws CommandError WRONGTYPE
   */
  public long findForWrite(Call call, int argument) {
    return require(
        call.database()
            .findForWrite(call.address(argument), call.length(argument), call.keyHash(argument)));
  }

  private static long require(long entry) {
    if (entry != 0 && Entry.type(entry) != Entry.ZSET) {
      throw CommandError.WRONG_TYPE;
    }
    return entry;
  }

  /**
   * Parses an argument as a double.
   *
   * @throws CommandError the given error, if the argument is malformed, NaN or out of range
   */
  public double parseDouble(Call call, int argument, CommandError error) {
    long address = call.address(argument);
    int length = call.length(argument);
    parser.parse(address, length);
    if (length == 0
        || parser.consumed() != length
        || isBlank(Memory.getByte(address))
        || parser.outOfRange()
        || Double.isNaN(parser.value())) {
      throw error;
    }
    return parser.value();
  }

  private static boolean isBlank(byte c) {
    return c == ' ' || (c >= '\t' && c <= '\r');
  }

  /**
   * Parses the minimum or maximum of a score range, as leniently as Redis does. Leading whitespace
   * is allowed, an empty string is zero, and anything after a NUL byte is ignored.
   *
   * @throws CommandError the given error, if the text is not a number
   */
  double parseScoreBound(long address, int length, CommandError error) {
    parser.parse(address, length);
    int end = parser.consumed();
    if ((end < length && Memory.getByte(address + end) != 0) || Double.isNaN(parser.value())) {
      throw error;
    }
    return parser.value();
  }

  /**
   * Removes the members in a range of ranks. If the range covers the whole sorted set, deletes the
   * key instead, so that its memory can be freed incrementally.
   *
   * @param event the keyspace event for the removal
   */
  void removeRange(
      Call call, int argument, long entry, long firstRank, long members, String event) {
    long hash = call.keyHash(argument);
    boolean all = members == type.size(entry);
    if (all) {
      call.database().delete(entry, hash);
    } else {
      type.removeRange(call.database(), entry, hash, firstRank, members);
    }
    removed(call, argument, all, members, event);
  }

  /**
   * Publishes keyspace events and marks the key as modified after members were removed. Also
   * publishes "del" if the key was deleted.
   */
  void removed(Call call, int argument, boolean keyDeleted, long members, String event) {
    call.notify(KeyspaceEvents.ZSET, event, argument);
    if (keyDeleted) {
      call.notify(KeyspaceEvents.GENERIC, "del", argument);
    }
    call.keyChanged(argument);
    call.changed(members);
  }

  /**
   * Stores the members under a key, or deletes the key if there are none, and replies with their
   * count. Consumes the builder.
   *
   * @param event the keyspace event published if the key is stored
   */
  public void store(Call call, int argument, SortedSetBuilder members, String event) {
    Database database = call.database();
    long address = call.address(argument);
    int length = call.length(argument);
    long hash = call.keyHash(argument);
    long size = members.size();
    if (size > 0) {
      int replaced = Overwrites.before(call, argument);
      members.store(database, address, length, hash, Database.NO_EXPIRY);
      call.keyChanged(argument);
      Overwrites.after(call, argument, replaced);
      call.notify(KeyspaceEvents.ZSET, event, argument);
      call.changed();
    } else {
      members.discard();
      if (database.delete(address, length, hash)) {
        call.keyChanged(argument);
        call.notify(KeyspaceEvents.GENERIC, "del", argument);
        call.changed();
      }
    }
    call.reply().integer(size);
  }

  /**
   * Propagates the result as DEL and ZADD; call before {@link #store}. Used for commands with
   * options that Redis 7.0 does not support.
   */
  public void propagateResult(
      Call call, int argument, SortedSetBuilder members, SortedSetCursor cursor) {
    long key = call.address(argument);
    int length = call.length(argument);
    if (call.database().findForWrite(key, length, call.keyHash(argument)) != 0) {
      call.effect(2).argument("DEL").argument(key, length);
    }
    int longest = 0;
    for (boolean on = members.at(0, cursor); on; on = cursor.next()) {
      longest = Math.max(longest, cursor.member().length());
    }
    members.at(0, cursor);
    propagateMembers(call, argument, cursor, false, members.size(), longest);
  }

  /**
   * Propagates ZADD for members from the cursor on.
   *
   * @param longest the length of the longest of them
   */
  static void propagateMembers(
      Call call, int argument, SortedSetCursor cursor, boolean back, long members, int longest) {
    int step = Effects.elementsPerCommand(longest, MEMBERS_PER_EFFECT);
    for (long left = members; left > 0; left -= step) {
      int count = (int) Math.min(left, step);
      Effects effect =
          call.effect(2 + 2 * count)
              .argument(ZADD)
              .argument(call.address(argument), call.length(argument));
      for (int i = 0; i < count; i++, cursor.step(back)) {
        Elements.argument(effect.argumentScore(cursor.score()), cursor.member());
      }
    }
  }
}
