package dev.millrace.engine.sentinel;

import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.sentinel.watch.Sentinel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The commands that only a Sentinel has.
 *
 * <p>Runs on: executor thread.
 */
final class SentinelCommands implements CommandGroup {
  private static final String HELLO_CHANNEL = "__sentinel__:hello";
  private static final CommandError ONLY_HELLO =
      new CommandError("ERR Only HELLO messages are accepted by Sentinel instances.");

  private final Sentinel sentinel;
  private final Supplier<Clients> clients;

  /**
   * Creates the commands.
   *
   * @param clients supplies the client registry, for blocking a client until its reply is ready;
   *     must be available when the first command runs
   */
  SentinelCommands(Sentinel sentinel, Supplier<Clients> clients) {
    this.sentinel = sentinel;
    this.clients = clients;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(SentinelDeclarations.sentinel(this::dispatch));
    table.add(SentinelDeclarations.role().handledBy(this::role));
    table.add(SentinelDeclarations.publish().handledBy(this::publish));
  }

  /** Delivers a reply either immediately or later to a blocked client. */
  private static final class PendingReply implements Consumer<Reply> {
    private @Nullable Reply immediate;
    private @Nullable Waiting client;

    @Override
    public void accept(Reply reply) {
      if (client == null) {
        immediate = reply;
      } else {
        client.end(waiting -> write(waiting.reply(), reply));
      }
    }
  }

  private void dispatch(Call call) {
    List<String> args = new ArrayList<>();
    for (int i = 1; i < call.argc(); i++) {
      args.add(call.text(i));
    }
    PendingReply pending = new PendingReply();
    sentinel.handle(args, pending);
    if (pending.immediate == null) {
      pending.client = Waiting.begin(clients.get(), call);
    } else {
      write(call.reply(), pending.immediate);
    }
  }

  private static void write(ReplyWriter out, Reply reply) {
    switch (reply) {
      case Reply.Status status -> out.simple(status.text());
      case Reply.Failure failure -> out.error(failure.text());
      case Reply.Number number -> out.integer(number.value());
      case Reply.Text text -> out.bulk(text.text());
      case Reply.Items items -> {
        out.array(items.all().size());
        items.all().forEach(each -> write(out, each));
      }
      case Reply.Fields fields -> {
        out.map(fields.all().size());
        fields
            .all()
            .forEach((name, value) -> {
              out.bulk(name);
              write(out, value);
            });
      }
      case Reply.Nothing.TEXT -> out.nullBulk();
      case Reply.Nothing.ITEMS -> out.nullArray();
    }
  }

  private void role(Call call) {
    List<String> names = sentinel.masterNames();
    call.reply().array(2);
    call.reply().bulk("sentinel");
    call.reply().array(names.size());
    names.forEach(call.reply()::bulk);
  }

  private void publish(Call call) {
    if (!call.text(1).equals(HELLO_CHANNEL)) {
      throw ONLY_HELLO;
    }
    sentinel.hello(call.text(2));
    call.reply().integer(1);
  }
}
