package dev.millrace.engine.command.sortedset;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.command.generic.ElementScan;
import dev.millrace.engine.command.generic.ScanOptions;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.sortedset.ScoredMemberVisitor;
import dev.millrace.engine.value.sortedset.SortedSetCursor;
import dev.millrace.engine.value.sortedset.SortedSetType;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Commands that return members in unspecified order: ZRANDMEMBER, ZSCAN.
 *
 * <p>Owned by: executor thread.
 */
final class SampleCommands implements CommandGroup {
  /**
   * ZRANDMEMBER picks distinct members by random rank if it needs at most 1/SPARSE of the set. For
   * a larger sample, it scans the set.
   */
  private static final int SPARSE = 8;

  private static final byte[] WITHSCORES = "withscores".getBytes(StandardCharsets.US_ASCII);
  private static final CommandError BELOW_RANGE =
      new CommandError(
          "ERR value is out of range, value must between -9223372036854775807 and"
              + " 9223372036854775807");
  private static final CommandError OUT_OF_RANGE = new CommandError("ERR value is out of range");

  private final SortedSetKeys keys;
  private final SortedSetType type;
  private final SortedSetCursor cursor;
  private final RandomGenerator random;
  private final ElementScan scan = new ElementScan(2, this::scanStep);
  private final ScoredMemberVisitor replyIfMatches = this::replyIfMatches;
  private @Nullable ReplyWriter scanReply;
  private boolean scansListpack;

  SampleCommands(SortedSetKeys keys, RandomGenerator random) {
    this.keys = keys;
    this.type = keys.type;
    this.cursor = type.cursor();
    this.random = random;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(MemberDeclarations.zrandmember().handledBy(this::randomMember));
    table.add(
        MemberDeclarations.zscan()
            .arguments(table.laterArguments(Argument.token("noscores", "NOSCORES").optional()))
            .handledBy(this::scan));
  }

  private void randomMember(Call call) {
    if (call.argc() == 2) {
      long entry = keys.find(call, 1);
      if (entry == 0) {
        call.reply().nullBulk();
      } else {
        type.at(entry, random.nextLong(type.size(entry)), cursor);
        Elements.reply(call.reply(), cursor.member());
      }
      return;
    }
    long count = call.longArgument(2);
    if (count == Long.MIN_VALUE) {
      throw BELOW_RANGE;
    }
    boolean withScores = call.argc() == 4 && call.is(3, WITHSCORES);
    if (call.argc() > 3 && !withScores) {
      throw CommandError.SYNTAX;
    }
    if (withScores && Math.abs(count) > Long.MAX_VALUE / 2) {
      throw OUT_OF_RANGE;
    }
    long entry = keys.find(call, 1);
    if (entry == 0 || count == 0) {
      call.reply().array(0);
    } else if (count < 0) {
      sampleWithReplacement(call.reply(), entry, -count, withScores);
    } else {
      sampleWithoutReplacement(call.reply(), entry, count, withScores);
    }
  }

  /** Replies with random members, possibly with duplicates. */
  private void sampleWithReplacement(
      ReplyWriter reply, long entry, long count, boolean withScores) {
    header(reply, count, withScores);
    long size = type.size(entry);
    for (long i = 0; i < count && !reply.isOverflowed(); i++) {
      type.at(entry, random.nextLong(size), cursor);
      reply(reply, withScores);
    }
  }

  /**
   * Replies with distinct members. As in Redis, a sample of the whole set is in descending order.
   */
  private void sampleWithoutReplacement(
      ReplyWriter reply, long entry, long count, boolean withScores) {
    long size = type.size(entry);
    long wanted = Math.min(count, size);
    header(reply, wanted, withScores);
    if (wanted > size / SPARSE) {
      sampleByScan(reply, entry, size, wanted, withScores);
    } else {
      drawRanks(reply, entry, size, (int) wanted, withScores);
    }
  }

  /**
   * Selection sampling: scans the set and picks each member with the probability that makes all
   * samples equally likely.
   */
  private void sampleByScan(
      ReplyWriter reply, long entry, long size, long wanted, boolean withScores) {
    type.at(entry, size - 1, cursor);
    long left = wanted;
    for (long rank = size - 1; left > 0; rank--) {
      if (random.nextLong(rank + 1) < left) {
        reply(reply, withScores);
        left--;
      }
      cursor.previous();
    }
  }

  /**
   * Replies with members at random ranks, and draws again if a rank has already been used. Such
   * repeats are rare, because the sample is much smaller than the set.
   */
  private void drawRanks(ReplyWriter reply, long entry, long size, int wanted, boolean withScores) {
    LongSet drawn = new LongSet(wanted);
    int left = wanted;
    while (left > 0) {
      long rank = random.nextLong(size);
      if (drawn.add(rank)) {
        type.at(entry, rank, cursor);
        reply(reply, withScores);
        left--;
      }
    }
  }

  /** The set of ranks drawn so far: an open-addressed table that is at most half full. */
  private static final class LongSet {
    private final long[] slots;

    LongSet(int maxSize) {
      slots = new long[Math.max(16, Integer.highestOneBit(maxSize) * 4)];
    }

    boolean add(long rank) {
      int slot = (int) ((rank * 0x9E3779B97F4A7C15L) >>> 32) & (slots.length - 1);
      while (slots[slot] != 0) {
        if (slots[slot] == rank + 1) {
          return false;
        }
        slot = (slot + 1) & (slots.length - 1);
      }
      slots[slot] = rank + 1;
      return true;
    }
  }

  private static void header(ReplyWriter reply, long members, boolean withScores) {
    reply.array(withScores && reply.protocol() == 2 ? members * 2 : members);
  }

  private void reply(ReplyWriter reply, boolean withScores) {
    if (withScores && reply.protocol() == 3) {
      reply.array(2);
    }
    Elements.reply(reply, cursor.member());
    if (withScores) {
      reply.doubleValue(cursor.score());
    }
  }

  private void scan(Call call) {
    long cursorFrom = ScanOptions.cursor(call, 2);
    long entry = keys.find(call, 1);
    scanReply = call.reply();
    scan.reply(call, entry, cursorFrom);
    scanReply = null;
  }

  private long scanStep(long entry, long from) {
    scansListpack = type.isListpack(entry);
    return type.scan(entry, from, replyIfMatches);
  }

  private void replyIfMatches(Element member, double score) {
    if (!scan.accept(member)) {
      return;
    }
    ReplyWriter reply = Objects.requireNonNull(scanReply);
    Elements.reply(reply, member);
    if (!scan.includesValues()) {
      return;
    }
    // A listpack stores a whole-number score as an integer. ZSCAN prints such a score as an integer
    // too, never in exponent notation.
    if (scansListpack && SortedSetType.isStoredAsInteger(score)) {
      reply.bulkInteger((long) score);
    } else {
      reply.bulkDouble(score);
    }
  }
}
