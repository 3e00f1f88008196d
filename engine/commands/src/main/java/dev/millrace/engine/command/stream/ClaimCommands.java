package dev.millrace.engine.command.stream;

import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.value.stream.StreamConsumer;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamPending;
import dev.millrace.engine.value.stream.StreamType;

/**
 * XCLAIM and XAUTOCLAIM: transfer pending entries to another consumer. Both are propagated as one
 * XCLAIM per entry, with the resulting delivery time and count.
 *
 * <p>Owned by: executor thread.
 */
final class ClaimCommands implements CommandGroup {
  private static final int KEY = 1;
  private static final int CONSUMER = 3;
  private static final int MIN_IDLE = 4;
  private static final int IDS = 5;
  private static final int AUTO_OPTIONS = 6;

  private static final byte[] FORCE = StreamArguments.word("force");
  private static final byte[] JUSTID = StreamArguments.word("justid");
  private static final byte[] IDLE = StreamArguments.word("idle");
  private static final byte[] TIME = StreamArguments.word("time");
  private static final byte[] RETRYCOUNT = StreamArguments.word("retrycount");
  private static final byte[] LASTID = StreamArguments.word("lastid");

  private static final CommandError BAD_MIN_IDLE =
      new CommandError("ERR Invalid min-idle-time argument for XCLAIM");
  private static final CommandError BAD_AUTO_MIN_IDLE =
      new CommandError("ERR Invalid min-idle-time argument for XAUTOCLAIM");
  private static final CommandError BAD_IDLE =
      new CommandError("ERR Invalid IDLE option argument for XCLAIM");
  private static final CommandError BAD_TIME =
      new CommandError("ERR Invalid TIME option argument for XCLAIM");
  private static final CommandError BAD_RETRYCOUNT =
      new CommandError("ERR Invalid RETRYCOUNT option argument for XCLAIM");
  private static final CommandError BAD_COUNT = new CommandError("ERR COUNT must be > 0");
  private static final CommandError COUNT_TOO_HIGH =
      new CommandError(
          "ERR Insufficient memory, failed allocating transient memory, COUNT too high.");

  private static final long AUTO_COUNT = 100;
  private static final int ATTEMPTS_PER_CLAIM = 10;
  private static final int ID_BYTES = 16;

  /**
   * The largest COUNT for XAUTOCLAIM. Redis rejects larger values because its ID array would exceed
   * the address space.
   */
  private static final long COUNT_MAX = (1L << 47) / ID_BYTES;

  private final StreamType type;
  private final StreamGroups groups;
  private final StreamReplies replies;
  private final StreamId id = new StreamId();
  private final StreamId lastId = new StreamId();
  private final IdList claimed = new IdList();
  private final IdList deleted = new IdList();

  private boolean force;
  private boolean justId;
  private long deliveredMillis;
  private long retryCount;

  /** The consumer that receives the claimed entries; 0 until it has been looked up. */
  private long consumer;

  ClaimCommands(StreamType type) {
    this.type = type;
    this.groups = type.groups();
    this.replies = new StreamReplies(type.newCursor());
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        claim("xclaim", "Transfers pending entries to another consumer.", "update")
            .since("5.0.0")
            .complexity("O(log N) with N entries pending in the group, for each ID.")
            .arguments(
                Argument.key("key"),
                Argument.of("group", "string"),
                Argument.of("consumer", "string"),
                Argument.of("min-idle-time", "string"),
                Argument.of("id", "string").multiple(),
                Argument.of("ms", "integer").after("IDLE").optional(),
                Argument.of("unix-time-milliseconds", "unix-time").after("TIME").optional(),
                Argument.of("count", "integer").after("RETRYCOUNT").optional(),
                Argument.token("force", "FORCE").optional(),
                Argument.token("justid", "JUSTID").optional(),
                Argument.of("id", "string").after("LASTID").optional())
            .handledBy(this::claim));
    table.add(
        claim(
                "xautoclaim",
                "Claims entries that have been pending for a minimum idle time.",
                "delete")
            .since("6.2.0")
            .complexity("O(1) for a small COUNT.")
            .arguments(
                Argument.key("key"),
                Argument.of("group", "string"),
                Argument.of("consumer", "string"),
                Argument.of("min-idle-time", "string"),
                Argument.of("start", "string"),
                Argument.of("count", "integer").after("COUNT").optional(),
                Argument.token("justid", "JUSTID").optional())
            .handledBy(this::autoClaim));
  }

  private static Command.Builder claim(String name, String summary, String keyFlag) {
    return Command.named(name)
        .group("stream")
        .arity(-6)
        .flags(WRITE, FAST)
        .categories("stream")
        .tips("nondeterministic_output")
        .keys(1, 1, 1, "RW", keyFlag)
        .summary(summary);
  }

  private void claim(Call call) {
    long entry = StreamArguments.find(call, KEY);
    long stream = entry == 0 ? 0 : StreamType.of(entry);
    long group = PendingCommands.requireGroup(call, groups, stream);
    long minIdle = Math.max(0, call.longArgument(MIN_IDLE, BAD_MIN_IDLE));
    int idsEnd = IDS;
    while (idsEnd < call.argc() && StreamArguments.isId(call, idsEnd, id)) {
      idsEnd++;
    }
    parseOptions(call, idsEnd);
    type.forWriting(call.database(), entry, call.keyHash(KEY));
    call.withoutPropagation();
    boolean advanced =
        lastId.compareTo(StreamGroup.lastMillis(group), StreamGroup.lastSequence(group)) > 0;
    if (advanced) {
      StreamGroup.last(group, lastId.millis, lastId.sequence);
    }
    begin(call, stream, group, deliveredMillis);
    ReplyWriter reply = call.reply();
    reply.begin();
    long written = 0;
    boolean propagated = false;
    for (int i = IDS; i < idsEnd; i++) {
      StreamArguments.id(call, i, id);
      long pending = groups.findPending(stream, group, id.millis, id.sequence);
      if (!type.contains(stream, id.millis, id.sequence)) {
        if (pending != 0) {
          drop(call, stream, group, pending, i);
          propagated = true;
        }
        continue;
      }
      if (pending == 0 && force) {
        pending = groups.createPending(stream, group, id.millis, id.sequence);
      } else if (pending == 0 || isBelowMinIdle(call, pending, minIdle)) {
        continue;
      }
      // FORCE creates the pending entry with a delivery count of 1; the claim then increments it as
      // usual.
      boolean created = StreamPending.consumer(pending) == 0;
      long deliveries = created ? 1 : StreamPending.deliveries(pending);
      if (retryCount >= 0) {
        deliveries = retryCount;
      } else if (!justId) {
        deliveries = created ? 2 : StreamPending.nextDeliveries(pending);
      }
      assignToConsumer(call, stream, group, pending, deliveredMillis, deliveries);
      StreamEffects.claimed(call, KEY, group, pending, i);
      propagated = true;
      written++;
      write(reply, stream, id.millis, id.sequence);
    }
    reply.endArray(written);
    if (advanced && !propagated) {
      StreamEffects.advanced(call, KEY, group);
      call.changed();
    }
  }

  private void parseOptions(Call call, int first) {
    force = false;
    justId = false;
    retryCount = -1;
    lastId.setMin();
    long delivered = -1;
    int last = call.argc() - 1;
    for (int i = first; i <= last; i++) {
      boolean more = i < last;
      if (call.is(i, FORCE)) {
        force = true;
      } else if (call.is(i, JUSTID)) {
        justId = true;
      } else if (call.is(i, IDLE) && more) {
        i++;
        delivered = call.nowMillis() - call.longArgument(i, BAD_IDLE);
      } else if (call.is(i, TIME) && more) {
        i++;
        delivered = call.longArgument(i, BAD_TIME);
      } else if (call.is(i, RETRYCOUNT) && more) {
        i++;
        retryCount = call.longArgument(i, BAD_RETRYCOUNT);
      } else if (call.is(i, LASTID) && more) {
        i++;
        StreamArguments.id(call, i, lastId);
      } else {
        throw new CommandError(
            "ERR Unrecognized XCLAIM option '" + StreamArguments.forError(call, i) + "'");
      }
    }
    // A master's time is in the future if its clock is ahead, and must still be kept.
    boolean isValid =
        delivered >= 0 && (delivered <= call.nowMillis() || call.client().isMasterOrInternal());
    deliveredMillis = isValid ? delivered : call.nowMillis();
  }

  private static boolean isBelowMinIdle(Call call, long pending, long minIdle) {
    return minIdle > 0
        && !StreamPending.isReleased(pending)
        && call.nowMillis() - StreamPending.deliveredMillis(pending) < minIdle;
  }

  /** Removes a pending entry whose stream entry has been deleted. */
  private void drop(Call call, long stream, long group, long pending, int idArgument) {
    StreamEffects.claimed(call, KEY, group, pending, idArgument);
    call.changed();
    groups.deletePending(stream, group, pending);
  }

  private void assignToConsumer(
      Call call, long stream, long group, long pending, long atMillis, long deliveries) {
    if (consumer == 0) {
      consumer =
          isRelease(call, atMillis)
              ? groups.placeholderConsumer(stream, group)
              : findConsumer(call, stream, group);
    }
    if (!isRelease(call, atMillis)) {
      StreamConsumer.active(consumer, call.nowMillis());
    }
    groups.deliver(stream, group, pending, consumer, atMillis, deliveries);
    call.changed();
  }

  /**
   * Starts a claim command. Since Redis 7.2, the consumer is created even if no entry is claimed.
   */
  private void begin(Call call, long stream, long group, long atMillis) {
    consumer = 0;
    if (!call.repliesAsRedis70()
        && !call.client().isMasterOrInternal()
        && !isRelease(call, atMillis)) {
      long before = StreamGroup.consumers(group);
      consumer = findConsumer(call, stream, group);
      if (StreamGroup.consumers(group) > before) {
        StreamEffects.consumerCreated(call, KEY, group, consumer);
        call.changed();
      }
    }
  }

  /**
   * Whether this XCLAIM is really a replicated XNACK. XNACK is sent to replicas and the AOF as an
   * XCLAIM with an empty consumer name and a special delivery time.
   */
  private static boolean isRelease(Call call, long atMillis) {
    return StreamPending.isReleaseRank(atMillis)
        && call.length(CONSUMER) == 0
        && call.client().isMasterOrInternal();
  }

  private long findConsumer(Call call, long stream, long group) {
    long address = call.address(CONSUMER);
    int length = call.length(CONSUMER);
    long found = groups.findConsumer(stream, group, address, length);
    if (found != 0) {
      StreamConsumer.seen(found, call.nowMillis());
      return found;
    }
    long created = groups.createConsumer(stream, group, address, length, call.nowMillis());
    call.notify(KeyspaceEvents.STREAM, "xgroup-createconsumer", KEY);
    return created;
  }

  private void write(ReplyWriter reply, long stream, long millis, long sequence) {
    if (justId) {
      reply.bulkId(millis, sequence);
    } else {
      boolean written = replies.entryById(reply, stream, millis, sequence);
      assert written : "a claimed entry that is not there";
    }
  }

  private void autoClaim(Call call) {
    long minIdle = Math.max(0, call.longArgument(MIN_IDLE, BAD_AUTO_MIN_IDLE));
    StreamArguments.start(call, MIN_IDLE + 1, id);
    long count = AUTO_COUNT;
    justId = false;
    for (int i = AUTO_OPTIONS; i < call.argc(); i++) {
      if (call.is(i, StreamArguments.COUNT) && i + 1 < call.argc()) {
        i++;
        count = call.longArgument(i, BAD_COUNT);
        if (count < 1 || count > Long.MAX_VALUE / ID_BYTES) {
          throw BAD_COUNT;
        }
      } else if (call.is(i, JUSTID)) {
        justId = true;
      } else {
        throw CommandError.SYNTAX;
      }
    }
    long entry = StreamArguments.find(call, KEY);
    long stream = entry == 0 ? 0 : StreamType.of(entry);
    long group = PendingCommands.requireGroup(call, groups, stream);
    if (count > COUNT_MAX) {
      throw COUNT_TOO_HIGH;
    }
    type.forWriting(call.database(), entry, call.keyHash(KEY));
    call.withoutPropagation();
    long next = claimFrom(call, stream, group, count, minIdle);
    ReplyWriter reply = call.reply();
    reply.array(3);
    reply.bulkId(
        next == 0 ? 0 : StreamPending.millis(next), next == 0 ? 0 : StreamPending.sequence(next));
    reply.array(claimed.size());
    for (int i = 0; i < claimed.size(); i++) {
      write(reply, stream, claimed.millis(i), claimed.sequence(i));
    }
    reply.array(deleted.size());
    for (int i = 0; i < deleted.size(); i++) {
      reply.bulkId(deleted.millis(i), deleted.sequence(i));
    }
  }

  /**
   * Claims pending entries for XAUTOCLAIM, starting at {@link #id}. Collects two lists of IDs: the
   * claimed entries, and the pending entries that no longer exist in the stream.
   *
   * @return the pending entry at which the next call should resume, or 0
   */
  private long claimFrom(Call call, long stream, long group, long count, long minIdle) {
    begin(call, stream, group, call.nowMillis());
    claimed.clear();
    deleted.clear();
    long left = count;
    long attemptsLeft = count * ATTEMPTS_PER_CLAIM;
    long pending = groups.pendingFrom(stream, group, id.millis, id.sequence);
    while (attemptsLeft > 0 && left > 0 && pending != 0) {
      attemptsLeft--;
      long millis = StreamPending.millis(pending);
      long sequence = StreamPending.sequence(pending);
      id.set(millis, sequence);
      if (!type.contains(stream, millis, sequence)) {
        drop(call, stream, group, pending, 0);
        deleted.add(millis, sequence);
        left--;
      } else if (!isBelowMinIdle(call, pending, minIdle)) {
        long deliveries =
            justId ? StreamPending.deliveries(pending) : StreamPending.nextDeliveries(pending);
        assignToConsumer(call, stream, group, pending, call.nowMillis(), deliveries);
        StreamEffects.claimed(call, KEY, group, pending);
        claimed.add(millis, sequence);
        left--;
      }
      pending = id.increment() ? groups.pendingFrom(stream, group, id.millis, id.sequence) : 0;
    }
    return pending;
  }
}
