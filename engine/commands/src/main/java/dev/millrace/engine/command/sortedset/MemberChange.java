package dev.millrace.engine.command.sortedset;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.value.sortedset.SortedSetType;

/**
 * Shared implementation of ZADD, ZINCRBY and GEOADD: conditionally adds members or updates their
 * scores.
 *
 * <p>Owned by: executor thread.
 */
public final class MemberChange {
  /** Only add new members. */
  public static final int NX = 1;

  /** Only update existing members. */
  public static final int XX = 1 << 1;

  /** Only update a score if the new score is greater. */
  public static final int GT = 1 << 2;

  /** Only update a score if the new score is lower. */
  public static final int LT = 1 << 3;

  /** Count updated members in the reply, as well as added members. */
  public static final int CH = 1 << 4;

  /** Increment the score and reply with the result. */
  public static final int INCR = 1 << 5;

  private static final CommandError NX_AND_XX =
      new CommandError("ERR XX and NX options at the same time are not compatible");
  private static final CommandError GT_LT_NX =
      new CommandError("ERR GT, LT, and/or NX options at the same time are not compatible");
  private static final CommandError ONE_INCREMENT =
      new CommandError("ERR INCR option supports a single increment-element pair");
  private static final String NOT_A_NUMBER = "ERR resulting score is not a number (NaN)";
  private static final int RETAINED_CAPACITY = 1024;

  private enum Outcome {
    ADDED,
    UPDATED,
    SAME,
    SKIPPED,
    NOT_A_NUMBER
  }

  private final SortedSetKeys keys;
  private final SortedSetType type;
  private double[] scores = new double[16];
  private int count;

  /** The resulting score of the member processed last. */
  private double score;

  /** The sorted set's keyspace entry, updated after each change. */
  private long entry;

  public MemberChange(SortedSetKeys keys) {
    this.keys = keys;
    this.type = keys.type;
  }

  /**
   * Rejects incompatible options.
   *
   * @throws CommandError with ZADD's error text
   */
  static void requireCompatible(int options, int pairs) {
    if ((options & (NX | XX)) == (NX | XX)) {
      throw NX_AND_XX;
    }
    if (Integer.bitCount(options & (NX | GT | LT)) > 1) {
      throw GT_LT_NX;
    }
    if ((options & INCR) != 0 && pairs > 1) {
      throw ONE_INCREMENT;
    }
  }

  /** Starts a command and reserves space for {@code members} scores. */
  public void begin(int members) {
    count = members;
    if (scores.length < members) {
      scores = new double[Math.max(members, scores.length * 2)];
    } else if (scores.length > RETAINED_CAPACITY && members <= RETAINED_CAPACITY) {
      scores = new double[RETAINED_CAPACITY];
    }
  }

  /** Sets the score or increment of the member at a zero-based index. */
  public void score(int member, double value) {
    scores[member] = value;
  }

  /** The score given for a member. */
  public double score(int member) {
    return scores[member];
  }

  /**
   * Adds or updates the members in the sorted set at argument 1, signals the change and replies.
   *
   * @param options bit mask of {@link #NX} and the other flags
   * @param first argument index of the first member
   * @param step distance from one member to the next
   * @return the number of members added or updated
   */
  public long apply(Call call, int options, int first, int step) {
    Database database = call.database();
    long hash = call.keyHash(1);
    boolean increments = (options & INCR) != 0;
    entry = keys.findForWrite(call, 1);
    if (entry == 0 && (options & XX) != 0) {
      replyAdded(call, increments, false, 0);
      return 0;
    }
    if (entry == 0) {
      entry = type.create(database, call.address(1), call.length(1), hash, call.length(first));
    }
    long added = 0;
    long updated = 0;
    boolean done = false;
    boolean failed = false;
    for (int i = 0; i < count && !failed; i++) {
      Outcome outcome = change(call, hash, scores[i], first + i * step, options);
      added += outcome == Outcome.ADDED ? 1 : 0;
      updated += outcome == Outcome.UPDATED ? 1 : 0;
      done |= outcome != Outcome.SKIPPED;
      failed = outcome == Outcome.NOT_A_NUMBER;
    }
    if (added + updated > 0) {
      call.changed(added + updated);
      call.keyChanged(1);
      call.notify(KeyspaceEvents.ZSET, increments ? "zincr" : "zadd", 1);
    }
    if (failed) {
      call.reply().error(NOT_A_NUMBER);
    } else {
      replyAdded(call, increments, done, (options & CH) != 0 ? added + updated : added);
    }
    return added + updated;
  }

  private void replyAdded(Call call, boolean increments, boolean done, long count) {
    if (!increments) {
      call.reply().integer(count);
    } else if (done) {
      call.reply().doubleValue(score);
    } else {
      call.reply().nullBulk();
    }
  }

  private Outcome change(Call call, long hash, double given, int argument, int options) {
    long address = call.address(argument);
    int length = call.length(argument);
    Database database = call.database();
    score = given;
    if (!type.find(entry, address, length)) {
      if ((options & XX) != 0) {
        return Outcome.SKIPPED;
      }
      entry = type.add(database, entry, hash, given, address, length);
      return Outcome.ADDED;
    }
    if ((options & NX) != 0) {
      return Outcome.SKIPPED;
    }
    double before = type.score();
    if ((options & INCR) != 0) {
      score = given + before;
      if (Double.isNaN(score)) {
        return Outcome.NOT_A_NUMBER;
      }
    }
    if (((options & LT) != 0 && score >= before) || ((options & GT) != 0 && score <= before)) {
      return Outcome.SKIPPED;
    }
    if (score == before) {
      return Outcome.SAME;
    }
    entry = type.changeScore(database, entry, hash, score, address, length);
    return Outcome.UPDATED;
  }
}
