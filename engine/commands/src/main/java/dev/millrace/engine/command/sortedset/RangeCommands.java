package dev.millrace.engine.command.sortedset;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.command.sortedset.RangeArguments.By;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.value.sortedset.SortedSetBuilder;
import dev.millrace.engine.value.sortedset.SortedSetCursor;
import dev.millrace.engine.value.sortedset.SortedSetType;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Commands on a rank, score or lexicographic range: the ZRANGE family, ZCOUNT, ZLEXCOUNT and the
 * ZREMRANGEBY family.
 *
 * <p>Owned by: executor thread.
 */
final class RangeCommands implements CommandGroup {
  private static final CommandError LIMIT_OF_RANKS =
      new CommandError(
          "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  private static final CommandError SCORES_BY_LEX =
      new CommandError("ERR syntax error, WITHSCORES not supported in combination with BYLEX");

  private static final byte[] WITHSCORES = ascii("withscores");
  private static final byte[] LIMIT = ascii("limit");
  private static final byte[] REV = ascii("rev");
  private static final byte[] BYLEX = ascii("bylex");
  private static final byte[] BYSCORE = ascii("byscore");
  private static final byte[] ZRANGESTORE = ascii("ZRANGESTORE");
  private static final byte[] ZREMRANGEBYRANK = ascii("ZREMRANGEBYRANK");

  private final SortedSetKeys keys;
  private final SortedSetType type;
  private final RangeArguments range;
  private final SortedSetCursor cursor;
  private final SortedSetBuilder stored;

  // Options of the current command. In ZRANGE and ZRANGESTORE, keywords choose the range type and
  // direction.
  private @Nullable By by;
  private boolean reverse;
  private boolean withScores;
  private long offset;
  private long limit;

  RangeCommands(SortedSetKeys keys) {
    this.keys = keys;
    this.type = keys.type;
    this.range = new RangeArguments(keys);
    this.cursor = type.cursor();
    this.stored = type.builder();
  }

  private static byte[] ascii(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(RangeDeclarations.zrange().handledBy(this::range));
    table.add(RangeDeclarations.zrangestore().handledBy(this::rangeStore));
    table.add(RangeDeclarations.zrangebyscore().handledBy(c -> fixedRange(c, By.SCORE, false)));
    table.add(RangeDeclarations.zrevrangebyscore().handledBy(c -> fixedRange(c, By.SCORE, true)));
    table.add(RangeDeclarations.zrangebylex().handledBy(c -> fixedRange(c, By.LEX, false)));
    table.add(RangeDeclarations.zrevrangebylex().handledBy(c -> fixedRange(c, By.LEX, true)));
    table.add(RangeDeclarations.zrevrange().handledBy(c -> fixedRange(c, By.RANK, true)));
    table.add(RangeDeclarations.zcount().handledBy(c -> count(c, By.SCORE)));
    table.add(RangeDeclarations.zlexcount().handledBy(c -> count(c, By.LEX)));
    table.add(
        RangeDeclarations.zremrangebyrank().handledBy(c -> remove(c, By.RANK, "zremrangebyrank")));
    table.add(
        RangeDeclarations.zremrangebyscore()
            .handledBy(c -> remove(c, By.SCORE, "zremrangebyscore")));
    table.add(
        RangeDeclarations.zremrangebylex().handledBy(c -> remove(c, By.LEX, "zremrangebylex")));
  }

  private void range(Call call) {
    by = null;
    reverse = false;
    readOptions(call, 4, true, true);
    reply(call);
  }

  private void fixedRange(Call call, By rangeType, boolean highestFirst) {
    by = rangeType;
    reverse = highestFirst;
    readOptions(call, 4, false, true);
    reply(call);
  }

  /**
   * Parses the options and then the range bounds.
   *
   * @param first index of the first option, after the two bounds
   * @param allowsKeywords whether REV, BYSCORE and BYLEX are allowed
   * @param allowsWithScores whether WITHSCORES is allowed
   */
  private void readOptions(Call call, int first, boolean allowsKeywords, boolean allowsWithScores) {
    withScores = false;
    offset = 0;
    limit = -1;
    for (int i = first; i < call.argc(); i++) {
      if (allowsWithScores && call.is(i, WITHSCORES)) {
        withScores = true;
      } else if (call.argc() - i > 2 && call.is(i, LIMIT)) {
        offset = call.longArgument(i + 1);
        limit = call.longArgument(i + 2);
        i += 2;
      } else if (allowsKeywords && !reverse && call.is(i, REV)) {
        reverse = true;
      } else if (allowsKeywords && by == null && call.is(i, BYLEX)) {
        by = By.LEX;
      } else if (allowsKeywords && by == null && call.is(i, BYSCORE)) {
        by = By.SCORE;
      } else {
        throw CommandError.SYNTAX;
      }
    }
    By rangeType = by == null ? By.RANK : by;
    if (limit != -1 && rangeType == By.RANK) {
      throw LIMIT_OF_RANKS;
    }
    if (rangeType == By.RANK) {
      offset = 0; // LIMIT with a count of -1 is accepted and ignored
    }
    if (withScores && rangeType == By.LEX) {
      throw SCORES_BY_LEX;
    }
    boolean swapped = reverse && rangeType != By.RANK;
    range.read(call, rangeType, first - (swapped ? 1 : 2), first - (swapped ? 2 : 1));
  }

  private void reply(Call call) {
    long entry = keys.find(call, 1);
    ReplyWriter reply = call.reply();
    long members = entry == 0 ? 0 : begin(entry);
    boolean pairs = withScores && reply.protocol() == 3;
    reply.array(withScores && !pairs ? members * 2 : members);
    for (long i = 0; i < members; i++) {
      if (pairs) {
        reply.array(2);
      }
      Elements.reply(reply, cursor.member());
      if (withScores) {
        reply.doubleValue(cursor.score());
      }
      cursor.step(reverse);
    }
  }

  /** Positions the cursor on the first selected member, if any; returns the number selected. */
  private long begin(long entry) {
    range.apply(entry, reverse);
    long members = range.to - range.from;
    if (offset < 0 || offset >= members) {
      return 0;
    }
    members -= offset;
    if (limit >= 0) {
      members = Math.min(members, limit);
    }
    if (members > 0) {
      type.at(entry, reverse ? range.to - 1 - offset : range.from + offset, cursor);
    }
    return members;
  }

  private void rangeStore(Call call) {
    by = null;
    reverse = false;
    readOptions(call, 5, true, false);
    long entry = keys.find(call, 2);
    boolean isUndefined = by == By.LEX && entry != 0 && hasDifferentScores(entry);
    long members = entry == 0 ? 0 : begin(entry);
    stored.begin(members);
    // As in Redis, the result's size is known in advance only for a range by rank. This affects a
    // score of -0: it is stored as 0 while the result is expected to fit in a listpack.
    long expected = by == null || by == By.RANK ? members : 0;
    for (long i = 0; i < members; i++) {
      stored.addToGrowing(cursor.score(), cursor.member(), expected);
      cursor.step(reverse);
    }
    stored.order();
    keys.store(call, 1, stored, "zrangestore");
    if (isUndefined && call.changes() > 0) {
      long first = members == 0 ? 1 : reverse ? range.to - offset - members : range.from + offset;
      call.effect(5)
          .argument(ZRANGESTORE)
          .argument(call.address(1), call.length(1))
          .argument(call.address(2), call.length(2))
          .argument(first)
          .argument(first + members - 1);
    }
  }

  /**
   * A lexicographic range over such a set depends on the shape of its tree, which differs between
   * servers. A write then propagates the ranks that it found.
   */
  private boolean hasDifferentScores(long entry) {
    type.at(entry, 0, cursor);
    double lowest = cursor.score();
    type.at(entry, type.size(entry) - 1, cursor);
    return cursor.score() != lowest;
  }

  private void count(Call call, By rangeType) {
    range.read(call, rangeType, 2, 3);
    long entry = keys.find(call, 1);
    if (entry == 0) {
      call.reply().integer(0);
      return;
    }
    range.apply(entry, false);
    call.reply().integer(Math.max(0, range.to - range.from));
  }

  private void remove(Call call, By rangeType, String event) {
    range.read(call, rangeType, 2, 3);
    long entry = keys.findForWrite(call, 1);
    if (entry == 0) {
      call.reply().integer(0);
      return;
    }
    range.apply(entry, false);
    long members = range.to - range.from;
    if (members > 0) {
      if (rangeType == By.LEX && hasDifferentScores(entry)) {
        call.effect(4)
            .argument(ZREMRANGEBYRANK)
            .argument(call.address(1), call.length(1))
            .argument(range.from)
            .argument(range.to - 1);
      }
      keys.removeRange(call, 1, entry, range.from, members, event);
    }
    call.reply().integer(Math.max(0, members));
  }
}
