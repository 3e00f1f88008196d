package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.blocking.BlockTimeout;

/**
 * The parsed options of XREAD and XREADGROUP, including the argument indexes of keys and names.
 *
 * <p>Owned by: executor thread.
 */
final class ReadOptions {
  private static final long NO_CLAIM = -1;
  private static final int ENTRY_BYTES_MIN = 16;
  private static final byte[] MAXCOUNT = StreamArguments.word("maxcount");
  private static final byte[] MAXSIZE = StreamArguments.word("maxsize");
  private static final byte[] CLAIM = StreamArguments.word("claim");
  private static final byte[] BLOCK = StreamArguments.word("block");
  private static final byte[] STREAMS = StreamArguments.word("streams");
  private static final byte[] GROUP = StreamArguments.word("group");
  private static final byte[] NOACK = StreamArguments.word("noack");

  private static final CommandError GROUP_WITHOUT_GROUP =
      new CommandError(
          "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
  private static final CommandError NOACK_WITHOUT_GROUP =
      new CommandError(
          "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
  private static final CommandError MISSING_GROUP =
      new CommandError("ERR Missing GROUP option for XREADGROUP");

  private static final CommandError CLAIM_WITHOUT_GROUP =
      new CommandError(
          "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.");
  private static final CommandError BAD_IDLE =
      new CommandError("ERR min-idle-time is not an integer or out of range");
  private static final CommandError NEGATIVE_IDLE =
      new CommandError("ERR min-idle-time must be a positive integer");

  private static final CommandError BAD_MAXCOUNT =
      new CommandError("ERR MAXCOUNT must be a positive integer");
  private static final CommandError BAD_MAXSIZE =
      new CommandError("ERR MAXSIZE must be a positive integer");
  private static final CommandError COUNT_ABOVE_MAXCOUNT =
      new CommandError("ERR MAXCOUNT must be greater than or equal to COUNT");

  private final ReadBudget budget = new ReadBudget();
  private boolean inGroup;
  private boolean blocks;
  private long untilMillis;
  private long count;
  private long entriesMax;
  private long bytesMax;
  private int firstKey;
  private int streams;
  private int groupArgument;
  private boolean noAck;
  private long claimIdleMillis;

  ReadOptions() {}

  /** Copies the options for a blocked client. */
  ReadOptions(ReadOptions other) {
    inGroup = other.inGroup;
    blocks = other.blocks;
    untilMillis = other.untilMillis;
    count = other.count;
    entriesMax = other.entriesMax;
    bytesMax = other.bytesMax;
    firstKey = other.firstKey;
    streams = other.streams;
    groupArgument = other.groupArgument;
    noAck = other.noAck;
    claimIdleMillis = other.claimIdleMillis;
  }

  void parse(Call call, boolean withGroup) {
    inGroup = withGroup;
    blocks = false;
    untilMillis = 0;
    count = 0;
    entriesMax = ReadBudget.UNLIMITED;
    bytesMax = ReadBudget.UNLIMITED;
    firstKey = 0;
    streams = 0;
    groupArgument = 0;
    noAck = false;
    claimIdleMillis = NO_CLAIM;
    int last = call.argc() - 1;
    for (int i = 1; i <= last && firstKey == 0; i++) {
      if (call.is(i, BLOCK) && i < last) {
        i++;
        untilMillis = BlockTimeout.millis(call, i);
        blocks = true;
      } else if (call.is(i, StreamArguments.COUNT) && i < last) {
        i++;
        count = Math.max(0, call.longArgument(i));
      } else if (call.is(i, STREAMS) && i < last) {
        parseStreams(call, i + 1);
      } else if (call.is(i, GROUP) && i + 1 < last) {
        if (!inGroup) {
          throw GROUP_WITHOUT_GROUP;
        }
        groupArgument = i + 1;
        i += 2;
      } else if (call.is(i, CLAIM) && i < last && call.acceptsLaterOptions()) {
        if (!inGroup) {
          throw CLAIM_WITHOUT_GROUP;
        }
        i++;
        claimIdleMillis = call.longArgument(i, BAD_IDLE);
        if (claimIdleMillis < 0) {
          throw NEGATIVE_IDLE;
        }
      } else if (call.is(i, NOACK)) {
        if (!inGroup) {
          throw NOACK_WITHOUT_GROUP;
        }
        noAck = true;
      } else if (call.is(i, MAXCOUNT) && i < last && call.acceptsLaterOptions()) {
        entriesMax = positive(call, ++i, BAD_MAXCOUNT);
      } else if (call.is(i, MAXSIZE) && i < last && call.acceptsLaterOptions()) {
        bytesMax = positive(call, ++i, BAD_MAXSIZE);
      } else {
        throw CommandError.SYNTAX;
      }
    }
    if (firstKey == 0) {
      throw CommandError.SYNTAX;
    }
    if (inGroup && groupArgument == 0) {
      throw MISSING_GROUP;
    }
    if (count > entriesMax) {
      throw COUNT_ABOVE_MAXCOUNT;
    }
  }

  private static long positive(Call call, int argument, CommandError error) {
    long value = call.longArgument(argument);
    if (value < 1) {
      throw error;
    }
    return value;
  }

  private void parseStreams(Call call, int first) {
    int arguments = call.argc() - first;
    if (arguments % 2 != 0 && !call.repliesAsRedis70()) {
      throw new CommandError(
          "ERR Unbalanced '"
              + call.command().name()
              + "' list of streams: for each stream key an "
              + (inGroup ? "ID or '>'" : "ID, '+', or '$'")
              + " must be specified.");
    }
    if (arguments % 2 != 0) {
      throw new CommandError(
          "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be"
              + " specified.");
    }
    firstKey = first;
    streams = arguments / 2;
  }

  boolean inGroup() {
    return inGroup;
  }

  /** Whether BLOCK was given. */
  boolean blocks() {
    return blocks;
  }

  /** The blocking deadline in Unix milliseconds; 0 for no timeout. */
  long untilMillis() {
    return untilMillis;
  }

  /** Maximum number of entries per stream, or 0 for no limit. */
  long count() {
    return count;
  }

  /** An upper bound on the entries of one stream that COUNT, MAXCOUNT and MAXSIZE allow. */
  long countBound() {
    return Math.min(count == 0 ? entriesMax : count, Math.ceilDiv(bytesMax, ENTRY_BYTES_MIN));
  }

  /** Resets the {@link #budget} for a reply that begins now. */
  ReadBudget beginReply(Call call) {
    budget.begin(call.reply(), entriesMax, bytesMax);
    return budget;
  }

  ReadBudget budget() {
    return budget;
  }

  int firstKey() {
    return firstKey;
  }

  /** Number of streams. The keys are followed by the same number of IDs. */
  int streams() {
    return streams;
  }

  /** Argument index of the group's name. */
  int group() {
    return groupArgument;
  }

  /** Argument index of the consumer's name. */
  int consumer() {
    return groupArgument + 1;
  }

  /** Whether NOACK was given. */
  boolean noAck() {
    return noAck;
  }

  /** Whether idle pending entries are claimed first (CLAIM). */
  boolean claims() {
    return claimIdleMillis != NO_CLAIM;
  }

  /** The minimum idle time for CLAIM. */
  long claimIdleMillis() {
    return claimIdleMillis;
  }
}
