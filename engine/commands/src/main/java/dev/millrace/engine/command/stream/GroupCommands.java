package dev.millrace.engine.command.stream;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.STALE;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.value.stream.StreamConsumer;
import dev.millrace.engine.value.stream.StreamGroup;
import dev.millrace.engine.value.stream.StreamGroups;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamType;

/**
 * XGROUP: creates, repositions and destroys consumer groups, and manages their consumers.
 *
 * <p>Owned by: executor thread.
 */
final class GroupCommands implements CommandGroup {
  private static final int KEY = 2;
  private static final int GROUP = 3;
  private static final int ID = 4;
  private static final int CONSUMER = 4;
  private static final int OPTIONS = 5;

  private static final byte[] MKSTREAM = StreamArguments.word("mkstream");
  private static final byte[] ENTRIESREAD = StreamArguments.word("entriesread");

  private static final CommandError BAD_ENTRIES_READ =
      new CommandError("ERR value for ENTRIESREAD must be positive or -1");
  private static final CommandError NO_KEY =
      CommandError.ofData(
          "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want"
              + " to use the MKSTREAM option to create an empty stream automatically.");
  private static final CommandError GROUP_EXISTS =
      CommandError.ofData("BUSYGROUP Consumer Group name already exists");

  private static final CommandHandler HELP =
      HelpText.of(
          "XGROUP",
          "CREATE <key> <groupname> <id|$> [option]",
          "    Adds a group that reads the entries after <id>; $ stands for the last entry.",
          "    MKSTREAM also creates a missing stream. ENTRIESREAD <count> says how many",
          "    entries the group has read, from which its lag is computed.",
          "CREATECONSUMER <key> <groupname> <consumer>",
          "    Adds a consumer without reading anything.",
          "DELCONSUMER <key> <groupname> <consumer>",
          "    Deletes a consumer, and drops its pending entries from the group.",
          "DESTROY <key> <groupname>",
          "    Deletes a group with its consumers and pending entries.",
          "SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]",
          "    Makes the group continue after <id>. ENTRIESREAD is as for CREATE.");

  private final StreamType type;
  private final StreamGroups groups;
  private final StreamId id = new StreamId();
  private boolean mkStream;
  private long entriesRead;

  GroupCommands(StreamType type) {
    this.type = type;
    this.groups = type.groups();
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        Command.named("xgroup")
            .group("stream")
            .since("5.0.0")
            .arity(-2)
            .summary("Groups the subcommands for consumer groups.")
            .complexity("Depends on the subcommand.")
            .subcommand(
                sub("create", "Adds a group to a stream.", "insert")
                    .arity(-5)
                    .flags(DENYOOM)
                    .arguments(
                        Argument.key("key"),
                        Argument.of("groupname", "string"),
                        idArgument(),
                        Argument.token("mkstream", "MKSTREAM").optional(),
                        entriesReadArgument())
                    .handledBy(this::create))
            .subcommand(
                sub("setid", "Moves the position from which a group reads.", "update")
                    .arity(-5)
                    .arguments(
                        Argument.key("key"),
                        Argument.of("groupname", "string"),
                        idArgument(),
                        entriesReadArgument())
                    .handledBy(this::setId))
            .subcommand(
                sub("destroy", "Deletes a group with its consumers and pending entries.", "delete")
                    .arity(4)
                    .complexity(
                        "O(N) in the number of pending entries, which are freed incrementally.")
                    .arguments(Argument.key("key"), Argument.of("groupname", "string"))
                    .handledBy(this::destroy))
            .subcommand(
                ofConsumer(
                        "createconsumer", "Adds a consumer to a group without reading.", "insert")
                    .since("6.2.0")
                    .flags(DENYOOM)
                    .handledBy(this::createConsumer))
            .subcommand(
                ofConsumer("delconsumer", "Deletes a consumer of a group.", "delete")
                    .handledBy(this::deleteConsumer))
            .subcommand(
                Command.named("help")
                    .since("5.0.0")
                    .arity(2)
                    .flags(LOADING, STALE)
                    .categories("stream")
                    .summary("Lists the subcommands.")
                    .complexity("O(1)")
                    .handledBy(HELP)));
  }

  private static Command.Builder sub(String name, String summary, String keyFlag) {
    return Command.named(name)
        .since("5.0.0")
        .flags(WRITE)
        .categories("stream")
        .keys(2, 2, 1, "RW", keyFlag)
        .summary(summary)
        .complexity("O(1)");
  }

  private static Command.Builder ofConsumer(String name, String summary, String keyFlag) {
    return sub(name, summary, keyFlag)
        .arity(5)
        .arguments(
            Argument.key("key"),
            Argument.of("groupname", "string"),
            Argument.of("consumername", "string"));
  }

  private static Argument idArgument() {
    return Argument.oneOf("id", Argument.of("id", "string"), Argument.token("new_id", "$"));
  }

  private static Argument entriesReadArgument() {
    return Argument.of("entries_read", "integer").after("ENTRIESREAD").optional();
  }

  private void parseOptions(Call call, boolean creates) {
    mkStream = false;
    entriesRead = StreamGroup.UNKNOWN;
    for (int i = OPTIONS; i < call.argc(); i++) {
      if (creates && call.is(i, MKSTREAM)) {
        mkStream = true;
      } else if (call.is(i, ENTRIESREAD) && i + 1 < call.argc()) {
        i++;
        entriesRead = call.longArgument(i);
        if (entriesRead < 0 && entriesRead != StreamGroup.UNKNOWN) {
          throw BAD_ENTRIES_READ;
        }
      } else {
        throw unknownOption(call, "XGROUP");
      }
    }
  }

  /** A stock replica would refuse repeated options. The AOF of an earlier release may have them. */
  private static void requireOptionsAtMost(Call call, int arguments) {
    if (call.argc() > OPTIONS + arguments && !call.client().isMasterOrInternal()) {
      throw unknownOption(call, "XGROUP");
    }
  }

  /** The error for invalid subcommand arguments. */
  static CommandError unknownOption(Call call, String container) {
    String word = StreamArguments.forError(call, 1);
    return new CommandError(
        "ERR unknown subcommand or wrong number of arguments for '"
            + word.substring(0, Math.min(word.length(), 128))
            + "'. Try "
            + container
            + " HELP.");
  }

  private long requireStream(Call call) {
    long entry = StreamArguments.findForWrite(call, KEY);
    if (entry == 0) {
      throw NO_KEY;
    }
    return entry;
  }

  private long findGroup(Call call, long stream) {
    return groups.find(stream, call.address(GROUP), call.length(GROUP));
  }

  private long requireGroup(Call call, long entry) {
    long group = findGroup(call, StreamType.of(entry));
    if (group == 0) {
      throw noGroup(call, KEY, GROUP);
    }
    return group;
  }

  /** The error for a missing group. */
  static CommandError noGroup(Call call, int key, int group) {
    return CommandError.ofData(
        "NOGROUP No such consumer group '"
            + StreamArguments.forError(call, group)
            + "' for key name '"
            + StreamArguments.forError(call, key)
            + "'");
  }

  private void readId(Call call, long entry, boolean allowsMinMax) {
    if (StreamArguments.is(call, ID, '$')) {
      if (entry == 0) {
        id.setMin();
      } else {
        StreamHead.last(StreamType.of(entry), id);
      }
    } else if (allowsMinMax) {
      StreamArguments.idOrMinMax(call, ID, id);
    } else {
      StreamArguments.id(call, ID, id);
    }
  }

  private void create(Call call) {
    parseOptions(call, true);
    long entry = mkStream ? StreamArguments.findForWrite(call, KEY) : requireStream(call);
    requireOptionsAtMost(call, 3);
    readId(call, entry, false);
    long hash = call.keyHash(KEY);
    long stream;
    if (entry == 0) {
      stream = type.create(call.database(), call.address(KEY), call.length(KEY), hash);
    } else if (findGroup(call, StreamType.of(entry)) != 0) {
      throw GROUP_EXISTS;
    } else {
      stream = type.forWriting(call.database(), entry, hash);
    }
    limitEntriesRead(call, stream);
    groups.create(
        stream, call.address(GROUP), call.length(GROUP), id.millis, id.sequence, entriesRead);
    call.changed();
    call.reply().ok();
    call.notify(KeyspaceEvents.STREAM, "xgroup-create", KEY);
    if (entry == 0) {
      call.keyChanged(KEY);
    }
  }

  /**
   * Like Redis 8, caps ENTRIESREAD at the number of entries ever added, and propagates the capped
   * value.
   */
  private void limitEntriesRead(Call call, long stream) {
    if (entriesRead <= StreamHead.added(stream) || call.repliesAsRedis70()) {
      return;
    }
    entriesRead = StreamHead.added(stream);
    Effects effect = call.effect(call.argc()).argument("XGROUP");
    for (int i = 1; i < call.argc(); i++) {
      if (i > OPTIONS && call.is(i - 1, ENTRIESREAD)) {
        effect.argument(entriesRead);
      } else {
        effect.argument(call.address(i), call.length(i));
      }
    }
  }

  private void setId(Call call) {
    parseOptions(call, false);
    long entry = requireStream(call);
    long group = requireGroup(call, entry);
    requireOptionsAtMost(call, 2);
    readId(call, entry, true);
    type.forWriting(call.database(), entry, call.keyHash(KEY));
    StreamGroup.last(group, id.millis, id.sequence);
    limitEntriesRead(call, StreamType.of(entry));
    StreamGroup.entriesRead(group, entriesRead);
    call.changed();
    call.reply().ok();
    call.notify(KeyspaceEvents.STREAM, "xgroup-setid", KEY);
  }

  private void destroy(Call call) {
    long entry = requireStream(call);
    long group = findGroup(call, StreamType.of(entry));
    if (group == 0) {
      call.reply().integer(0);
      return;
    }
    long stream = type.forWriting(call.database(), entry, call.keyHash(KEY));
    type.destroyGroup(stream, group);
    call.changed();
    call.reply().integer(1);
    call.notify(KeyspaceEvents.STREAM, "xgroup-destroy", KEY);
    // Wake the clients blocked on this group. WATCH is not triggered.
    call.waiters().touched(call.database(), call.address(KEY), call.length(KEY), call.keyHash(KEY));
  }

  private void createConsumer(Call call) {
    long entry = requireStream(call);
    long group = requireGroup(call, entry);
    long stream = StreamType.of(entry);
    long found = groups.findConsumer(stream, group, call.address(CONSUMER), call.length(CONSUMER));
    if (found != 0 && !StreamConsumer.isPlaceholder(found)) {
      call.reply().integer(0);
      return;
    }
    type.forWriting(call.database(), entry, call.keyHash(KEY));
    if (found == 0) {
      groups.createConsumer(
          stream, group, call.address(CONSUMER), call.length(CONSUMER), call.nowMillis());
    } else {
      StreamConsumer.seen(found, call.nowMillis());
    }
    call.notify(KeyspaceEvents.STREAM, "xgroup-createconsumer", KEY);
    call.changed();
    call.reply().integer(1);
  }

  private void deleteConsumer(Call call) {
    long entry = requireStream(call);
    long group = requireGroup(call, entry);
    long stream = StreamType.of(entry);
    long consumer =
        groups.findConsumer(stream, group, call.address(CONSUMER), call.length(CONSUMER));
    if (consumer == 0) {
      call.reply().integer(0);
      return;
    }
    long pending = ReleasedEntries.ownCount(call, groups, stream, consumer);
    boolean visible = !StreamConsumer.isPlaceholder(consumer);
    type.forWriting(call.database(), entry, call.keyHash(KEY));
    if (pending == StreamConsumer.pending(consumer)) {
      groups.deleteConsumer(stream, group, consumer);
    } else {
      ReleasedEntries.deleteConsumer(call, KEY, groups, stream, group, consumer);
    }
    if (visible) {
      call.notify(KeyspaceEvents.STREAM, "xgroup-delconsumer", KEY);
    }
    call.changed();
    call.reply().integer(pending);
  }
}
