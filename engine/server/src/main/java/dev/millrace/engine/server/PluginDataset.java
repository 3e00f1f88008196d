package dev.millrace.engine.server;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.plugin.OwnDataset;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.value.ValueTypes;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/** A plugin's private dataset, which supports the commands that an AOF can contain. */
final class PluginDataset implements OwnDataset {
  private final PastDataset past;
  private final RequestBuffer buffer = new RequestBuffer();
  private final Request request = new Request();

  PluginDataset(Environment environment, Config config) {
    past = new PastDataset(environment, config, Plugins.load(), EvictionPolicy.NOEVICTION);
  }

  @Override
  public CommandTable commands() {
    return past.commands();
  }

  @Override
  public Keyspace keyspace() {
    return past.dataset().keyspace;
  }

  @Override
  public ValueTypes types() {
    return past.dataset().types;
  }

  @Override
  public ReplyBuffer execute(int protocol, List<byte[]> arguments) {
    Dataset dataset = past.dataset();
    // This dataset has no executor that would advance its clock.
    dataset.clock.refresh();
    buffer.clear();
    buffer.add(commands(), arguments.toArray(byte[][]::new));
    buffer.select(0, request);
    Command command =
        ((Command) Objects.requireNonNull(request.command())).resolveSubcommand(request);
    CommandHandler handler = Objects.requireNonNull(command.handler());
    dataset.call.begin(dataset.queryClient, request, command, dataset.clock.getAsLong());
    return write(
        protocol,
        reply -> {
          try {
            handler.run(dataset.call);
          } catch (CommandError e) {
            reply.error(e.reply());
          }
          dataset.effects.truncate(0);
        });
  }

  @Override
  public ReplyBuffer write(int protocol, Consumer<ReplyWriter> reply) {
    ReplyWriter to = past.dataset().queryClient.reply();
    to.protocol(protocol);
    reply.accept(to);
    return Objects.requireNonNull(to.take(), "the command produced no reply");
  }

  @Override
  public void close() {
    buffer.close();
    past.close();
  }
}
