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
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamType;

/**
 * XDELEX and XACKDEL: delete entries, taking references from consumer groups into account, and
 * reply with a result for each ID.
 *
 * <p>Owned by: executor thread.
 */
final class DeleteCommands implements CommandGroup {
  private static final int KEY = 1;
  private static final int GROUP = 2;
  private static final int NOT_FOUND = -1;
  private static final int DELETED = 1;
  private static final int STILL_REFERENCED = 2;
  private static final CommandError BAD_COUNT =
      new CommandError("ERR Number of IDs must be a positive integer");
  private static final CommandError TOO_FEW_IDS =
      new CommandError("ERR The `numids` parameter must match the number of arguments");
  private static final CommandError NO_IDS = new CommandError("ERR IDS option is required");

  private final StreamType type;
  private final Removal removal;
  private final StreamId id = new StreamId();
  private References references = References.KEEPREF;
  private int firstId;
  private int ids;

  DeleteCommands(StreamType type) {
    this.type = type;
    this.removal = new Removal(type);
  }

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        deleting(
                "xdelex",
                "Deletes entries of a stream, with a choice about their references in groups.")
            .arity(-5)
            .keys(1, 1, 1, "RW", "delete")
            .arguments(Argument.key("key"), References.argument(), StreamArguments.idsArgument())
            .handledBy(call -> delete(call, false)));
    table.addLater(
        deleting("xackdel", "Acknowledges entries in a group and deletes them.")
            .arity(-6)
            .keys(1, 1, 1, "RW", "update", "delete")
            .arguments(
                Argument.key("key"),
                Argument.of("group", "string"),
                References.argument(),
                StreamArguments.idsArgument())
            .handledBy(call -> delete(call, true)));
  }

  private static Command.Builder deleting(String name, String summary) {
    return Command.named(name)
        .group("stream")
        .since("8.2.0")
        .flags(WRITE, FAST)
        .categories("stream")
        .summary(summary)
        .complexity("O(1) for each ID; with DELREF or ACKED, O(N) in the number of groups.");
  }

  private void delete(Call call, boolean acknowledges) {
    // As in Redis, XACKDEL counts as a read of the key, like XACK.
    long entry =
        acknowledges ? StreamArguments.find(call, KEY) : StreamArguments.findForWrite(call, KEY);
    parse(call, acknowledges ? GROUP + 1 : GROUP);
    long group =
        entry != 0 && acknowledges
            ? type.groups().find(StreamType.of(entry), call.address(GROUP), call.length(GROUP))
            : 0;
    if (entry == 0 || (acknowledges && group == 0)) {
      call.reply().array(ids);
      for (int i = 0; i < ids; i++) {
        call.reply().integer(NOT_FOUND);
      }
      return;
    }
    for (int i = firstId; i < firstId + ids; i++) {
      StreamArguments.id(call, i, id);
    }
    long stream = type.forWriting(call.database(), entry, call.keyHash(KEY));
    long before = StreamHead.length(stream);
    call.reply().array(ids);
    for (int i = firstId; i < firstId + ids; i++) {
      StreamArguments.id(call, i, id);
      call.reply().integer(deleteOne(call, stream, group));
    }
    if (StreamHead.length(stream) < before) {
      type.entriesDeleted(stream);
      call.keyReduced(KEY);
      call.notify(KeyspaceEvents.STREAM, "xdel", KEY);
    }
  }

  private int deleteOne(Call call, long stream, long group) {
    if (group != 0 && !removal.acknowledge(call, stream, group, id)) {
      return NOT_FOUND;
    }
    if (references == References.ACKED && removal.isReferenced(stream, id)) {
      return STILL_REFERENCED;
    }
    if (references == References.DELREF) {
      removal.acknowledgeEverywhere(call, stream, id);
    }
    return removal.delete(call, stream, id) || group != 0 ? DELETED : NOT_FOUND;
  }

  private void parse(Call call, int first) {
    References given = null;
    ids = 0;
    for (int i = first; i < call.argc(); i++) {
      References option = References.of(call, i);
      if (option != null && given == null) {
        given = option;
      } else if (call.is(i, StreamArguments.IDS) && i + 1 < call.argc()) {
        long count = call.longArgument(i + 1, BAD_COUNT);
        if (count < 1) {
          throw BAD_COUNT;
        }
        firstId = i + 2;
        if (count > call.argc() - firstId) {
          throw TOO_FEW_IDS;
        }
        ids = (int) count;
        i += 1 + ids;
      } else {
        throw CommandError.SYNTAX;
      }
    }
    if (ids == 0) {
      throw NO_IDS;
    }
    references = given == null ? References.KEEPREF : given;
  }
}
