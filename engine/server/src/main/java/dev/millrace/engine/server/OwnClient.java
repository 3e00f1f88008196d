package dev.millrace.engine.server;

import dev.millrace.engine.admin.migrate.MigrateCommand;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.plugin.OwnCommands;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands through the server's internal client.
 *
 * <p>Owned by: executor thread.
 */
final class OwnClient implements OwnCommands, MigrateCommand.Deletion {
  private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);

  private final Dataset dataset;
  private final CommandTable commands;

  private final Request request = new Request();

  OwnClient(Dataset dataset, CommandTable commands) {
    this.dataset = dataset;
    this.commands = commands;
  }

  @Override
  public void delete(int database, List<byte[]> keys) {
    List<byte[]> command = new ArrayList<>(List.of(DEL));
    command.addAll(keys);
    SlotCheck slots = dataset.dispatching.serving().slots();
    // During a slot migration the keys only move to another shard, so label the DEL as part of the
    // migration. Any other MIGRATE takes the keys out of the cluster, so use an ordinary DEL.
    if (slots != null && slots.isMigrating(slotOf(keys.getFirst()))) {
      removeMigrated(command);
    } else {
      run(database, command);
    }
  }

  private static int slotOf(byte[] key) {
    try (Region name = new Region(key.length + 1L)) {
      Memory.put(name.address(), key, 0, key.length);
      return SlotHashing.slot(name.address(), key.length);
    }
  }

  @Override
  public void removeMigrated(List<byte[]> command) {
    dataset
        .dispatching
        .current()
        .asMigration(MigrationLabel.OUT, dataset.internal, () -> run(0, command));
  }

  @Override
  public void run(int database, List<byte[]> command) {
    try (RequestBuffer buffer = new RequestBuffer()) {
      buffer.add(commands, command.toArray(byte[][]::new));
      dataset.internal.select(database);
      dispatch(dataset.internal, buffer, 0);
      dataset.internal.reply().truncate(0);
    }
  }

  @Override
  public @Nullable String runMigrated(RequestBuffer buffer, SourceFacts facts) {
    AtomicReference<@Nullable String> failed = new AtomicReference<>();
    dataset
        .dispatching
        .current()
        .asMigration(MigrationLabel.IN, dataset.internal, () -> failed.set(apply(buffer, facts)));
    return failed.get();
  }

  private @Nullable String apply(RequestBuffer buffer, SourceFacts facts) {
    SourceFacts own = dataset.keyspace.sourceFacts();
    dataset.keyspace.sourceFacts(facts);
    ExpiryMode before = dataset.keyspace.expiryMode();
    dataset.keyspace.expiryMode(ExpiryMode.IGNORE);
    dataset.internal.select(0);
    Dispatcher dispatcher = dataset.dispatching.current();
    ReplyWriter reply = dataset.internal.reply();
    String failed = null;
    try {
      for (int i = 0; i < buffer.count() && failed == null; i++) {
        buffer.select(i, request);
        long errors = reply.errors();
        boolean isQueued = dataset.internal.transaction().isOpen();
        dispatcher
            .streams()
            .apply(
                dataset.internal,
                request,
                dataset.clock.getAsLong(),
                dispatcher.environment().nanoTime());
        if (reply.errors() != errors) {
          String unsupported = dispatcher.streams().unsupported(request, isQueued);
          failed =
              unsupported != null
                  ? unsupported
                  : "the command '" + request.text(0) + "' (" + reply.lastError() + ")";
        }
        reply.truncate(0);
      }
    } finally {
      dataset.keyspace.expiryMode(before);
      dataset.keyspace.sourceFacts(own);
      if (failed != null) {
        dataset.internal.transaction().close();
      }
    }
    return failed;
  }

  @Override
  public byte[] query(List<byte[]> command) {
    ReplyWriter reply = dataset.queryClient.reply();
    reply.protocol(3);
    // This query can run inside another command, if that command is loading a dataset. Save the
    // outer command's state, and restore it below.
    Call.SavedState savedCall = dataset.call.current() == null ? null : dataset.call.saveState();
    try (RequestBuffer buffer = new RequestBuffer()) {
      buffer.add(commands, command.toArray(byte[][]::new));
      buffer.select(0, request);
      Command called =
          ((Command) Objects.requireNonNull(request.command())).resolveSubcommand(request);
      dataset.call.begin(dataset.queryClient, request, called, dataset.clock.getAsLong());
      Objects.requireNonNull(called.handler()).run(dataset.call);
    } catch (CommandError e) {
      reply.error(e.reply());
    } finally {
      if (savedCall != null) {
        dataset.call.restoreState(savedCall);
      }
    }
    ReplyBuffer first = Objects.requireNonNull(reply.take(), "the command produced no reply");
    byte[] answer = first.chainToArray();
    first.discardChain();
    return answer;
  }

  /**
   * Dispatches one command. If a client's command is in progress, its call state and reply target
   * are restored afterwards.
   */
  private void dispatch(Client own, RequestBuffer buffer, int command) {
    Client caller = dataset.call.current();
    Call.SavedState savedCall = caller == null ? null : dataset.call.saveState();
    buffer.select(command, request);
    dataset
        .dispatching
        .current()
        .dispatch(own, request, dataset.clock.getAsLong(), dataset.environment.nanoTime());
    if (savedCall != null) {
      dataset.call.current(caller);
      dataset.call.restoreState(savedCall);
    }
  }

  @Override
  public @Nullable String refusal(String name) {
    Command command = commands.find(name);
    return command == null ? null : dataset.dispatching.current().refusalForAll(command);
  }

  @Override
  public void serveLocally(BiPredicate<Request, Command> requests) {
    SlotCheck slots = dataset.dispatching.serving().slots();
    if (slots != null) {
      slots.answerLocally(requests);
    }
  }

  @Override
  public CommandLookup lookup() {
    return commands;
  }

  @Override
  public Set<String> writeCommands() {
    return commands.all().stream()
        .flatMap(
            command -> Stream.concat(Stream.of(command), command.subcommands().values().stream()))
        .filter(Command::isWrite)
        .map(Command::fullName)
        .collect(Collectors.toUnmodifiableSet());
  }
}
