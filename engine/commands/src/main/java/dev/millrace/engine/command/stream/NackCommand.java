package dev.millrace.engine.command.stream;

import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamPending;
import dev.millrace.engine.value.stream.StreamType;

/**
 * XNACK: releases pending entries, so that any consumer can claim them at once. The command is
 * propagated as XCLAIM; see {@link ReleasedEntries}.
 *
 * <p>Owned by: executor thread.
 */
final class NackCommand implements CommandGroup {
  private static final int KEY = 1;
  private static final int MODE = 3;
  private static final long NOT_GIVEN = -1;
  private static final byte[] SILENT = StreamArguments.word("silent");
  private static final byte[] FAIL = StreamArguments.word("fail");
  private static final byte[] FATAL = StreamArguments.word("fatal");
  private static final byte[] FORCE = StreamArguments.word("force");
  private static final byte[] RETRYCOUNT = StreamArguments.word("retrycount");
  private static final CommandError BAD_MODE =
      new CommandError("ERR mode must be SILENT, FAIL, or FATAL");
  private static final CommandError BAD_COUNT =
      new CommandError("ERR numids must be a positive integer");
  private static final CommandError TOO_FEW_IDS =
      new CommandError("ERR number of IDs doesn't match numids");
  private static final CommandError NO_IDS =
      new CommandError("ERR syntax error, expected IDS keyword");
  private static final CommandError BAD_RETRYCOUNT =
      new CommandError("ERR Invalid RETRYCOUNT value, must be >= 0");

  private final StreamType type;
  private final StreamGroups groups;
  private final StreamId id = new StreamId();
  private int firstId;
  private int ids;
  private long retryCount;
  private boolean force;

  NackCommand(StreamType type) {
    this.type = type;
    this.groups = type.groups();
  }

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        Command.named("xnack")
            .group("stream")
            .since("8.8.0")
            .arity(-7)
            .flags(WRITE, FAST)
            .categories("stream")
            .keys(1, 1, 1, "RW", "update")
            .summary(
                "Releases pending entries without acknowledging them, so that they can be claimed.")
            .complexity("O(1) for each ID.")
            .arguments(
                Argument.key("key"),
                Argument.of("group", "string"),
                Argument.oneOf(
                    "mode",
                    Argument.token("silent", "SILENT"),
                    Argument.token("fail", "FAIL"),
                    Argument.token("fatal", "FATAL")),
                StreamArguments.idsArgument(),
                Argument.of("count", "integer").after("RETRYCOUNT").optional(),
                Argument.token("force", "FORCE").optional())
            .handledBy(this::release));
  }

  private void release(Call call) {
    long entry = StreamArguments.findForWrite(call, KEY);
    long stream = entry == 0 ? 0 : StreamType.of(entry);
    long group = PendingCommands.requireGroup(call, groups, stream);
    parse(call);
    for (int i = firstId; i < firstId + ids; i++) {
      StreamArguments.id(call, i, id);
    }
    type.forWriting(call.database(), entry, call.keyHash(KEY));
    group = groups.ensureIndexed(stream, group);
    long released = 0;
    for (int i = firstId; i < firstId + ids; i++) {
      StreamArguments.id(call, i, id);
      released += releaseOne(call, stream, group) ? 1 : 0;
    }
    call.reply().integer(released);
    call.waiters().touched(call.database(), call.address(KEY), call.length(KEY), call.keyHash(KEY));
  }

  private boolean releaseOne(Call call, long stream, long group) {
    boolean exists = type.contains(stream, id.millis, id.sequence);
    long pending = groups.findPending(stream, group, id.millis, id.sequence);
    if (pending == 0 && !(force && exists)) {
      return false;
    }
    if (pending == 0) {
      pending = groups.createPending(stream, group, id.millis, id.sequence);
    }
    groups.deliver(
        stream,
        group,
        pending,
        groups.placeholderConsumer(stream, group),
        groups.idleIndex().nextReleaseRank(group),
        deliveries(call, StreamPending.deliveries(pending)));
    if (exists) {
      StreamEffects.claimed(call, KEY, group, pending);
    } else {
      ReleasedEntries.propagateDeleted(call, group, pending);
    }
    call.changed();
    return true;
  }

  private long deliveries(Call call, long before) {
    if (retryCount != NOT_GIVEN) {
      return retryCount;
    }
    if (call.is(MODE, FATAL)) {
      return Long.MAX_VALUE;
    }
    return call.is(MODE, SILENT) ? Math.max(0, before - 1) : before;
  }

  private void parse(Call call) {
    if (!call.is(MODE, SILENT) && !call.is(MODE, FAIL) && !call.is(MODE, FATAL)) {
      throw BAD_MODE;
    }
    ids = 0;
    force = false;
    retryCount = NOT_GIVEN;
    for (int i = MODE + 1; i < call.argc(); i++) {
      boolean hasValue = i + 1 < call.argc();
      if (call.is(i, StreamArguments.IDS) && hasValue) {
        long count = call.longArgument(i + 1, BAD_COUNT);
        if (count < 1 || count > Integer.MAX_VALUE) {
          throw BAD_COUNT;
        }
        firstId = i + 2;
        if (count > call.argc() - firstId) {
          throw TOO_FEW_IDS;
        }
        ids = (int) count;
        i += 1 + ids;
      } else if (call.is(i, FORCE)) {
        force = true;
      } else if (call.is(i, RETRYCOUNT) && hasValue) {
        i++;
        retryCount = call.longArgument(i);
        if (retryCount < 0) {
          throw BAD_RETRYCOUNT;
        }
      } else {
        throw new CommandError(
            "ERR Unrecognized XNACK option '" + StreamArguments.forError(call, i) + "'");
      }
    }
    if (ids == 0) {
      throw NO_IDS;
    }
  }
}
