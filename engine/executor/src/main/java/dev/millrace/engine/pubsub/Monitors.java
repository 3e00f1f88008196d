package dev.millrace.engine.pubsub;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.Redaction;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.CallObserver;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Implements MONITOR. Each executed command is sent as a status line with its time, database,
 * client address and quoted arguments. Admin commands are omitted and passwords are redacted. With
 * no monitors, the cost per command is one comparison.
 *
 * <p>Owned by: executor thread.
 */
public final class Monitors implements CallObserver, CommandGroup, AutoCloseable {
  private static final CommandError MAY_NOT_BLOCK =
      new CommandError("ERR MONITOR isn't allowed for DENY BLOCKING client");
  private static final long MICROS_PER_SECOND = 1_000_000;
  private static final String HEX = "0123456789abcdef";

  private final Outbox outbox;
  private final LongSupplier clockMicros;
  private final List<Client> watching = new ArrayList<>();
  private final Frame line = new Frame();

  public Monitors(Outbox outbox, LongSupplier clockMicros) {
    this.outbox = outbox;
    this.clockMicros = clockMicros;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(PubSubDeclarations.monitor().handledBy(this::monitor));
  }

  private void monitor(Call call) {
    Client client = call.client();
    if (client.mayNotBlock()) {
      throw MAY_NOT_BLOCK;
    }
    if (client.isMonitor() || client.isReplica()) {
      return;
    }
    client.monitor(true);
    watching.add(client);
    call.reply().ok();
  }

  /** Removes a monitor on disconnect or RESET. */
  public void forget(Client client) {
    if (client.isMonitor()) {
      client.monitor(false);
      watching.remove(client);
    }
  }

  @Override
  public void ran(Client client, Request request, Command command, long nanos) {
    // A blocked command, such as BLPOP, was shown to the monitors when it began to wait. Do not
    // show it again when it completes.
    if (!watching.isEmpty() && !(client.blocker() instanceof KeyWait)) {
      showUnlessHidden(client, request, command);
    }
  }

  @Override
  public void blocked(Client client, Request request, Command command) {
    if (!watching.isEmpty()) {
      showUnlessHidden(client, request, command);
    }
  }

  @Override
  public void begins(Client client, Request request, Command command) {
    if (!watching.isEmpty() && mayBeShown(client)) {
      show(client, request, command, false);
    }
  }

  @Override
  public void ranInScript(Client client, Request request, Command command, long nanos) {
    if (!watching.isEmpty()
        && !command.has(CommandFlag.SKIP_MONITOR)
        && !command.has(CommandFlag.ADMIN)) {
      show(client, request, command, true);
    }
  }

  private void showUnlessHidden(Client client, Request request, Command command) {
    if (mayBeShown(client)
        && !command.has(CommandFlag.SKIP_MONITOR)
        && !command.has(CommandFlag.ADMIN)) {
      show(client, request, command, false);
    }
  }

  /** Commands replayed from the AOF are not shown. */
  private static boolean mayBeShown(Client client) {
    return client.connection() != null || client.master() != null;
  }

  @Override
  public void refused(Client client, Request request, Command command) {
    // A rejected EXEC is still shown, because it ends the transaction.
    if (!watching.isEmpty() && command.has(Trait.RUNS_QUEUE)) {
      show(client, request, command, false);
    }
  }

  private void show(Client client, Request request, Command command, boolean byScript) {
    long micros = clockMicros.getAsLong();
    line.beginPart().raw('+').digits(micros / MICROS_PER_SECOND).raw('.');
    for (long unit = MICROS_PER_SECOND / 10; unit > 0; unit /= 10) {
      line.raw((int) ('0' + micros / unit % 10));
    }
    line.raw(" [").digits(client.database()).raw(' ');
    line.raw(byScript ? "lua" : address(client)).raw(']');
    boolean hasSecrets = Redaction.mayHaveSecrets(command);
    for (int i = 0; i < request.argc(); i++) {
      line.raw(' ');
      if (hasSecrets && Redaction.isSecret(request, command, i)) {
        line.raw('"').raw(Redaction.PLACEHOLDER).raw('"');
      } else {
        quote(request.address(i), request.length(i));
      }
    }
    line.lineEnd();
    for (int i = 0; i < watching.size(); i++) {
      outbox.send(watching.get(i), line.address(), line.bytes());
    }
    line.done();
  }

  private static String address(Client client) {
    Connection connection = client.connection();
    String master = client.master();
    return connection != null ? connection.remoteAddress() : master != null ? master : "lua";
  }

  private void quote(long address, int length) {
    line.raw('"');
    int copied = 0;
    for (int i = 0; i < length; i++) {
      // Not checked byte by byte, because the copies below check the range.
      byte b = Memory.rawByte(address + i);
      if (b < ' ' || b > '~' || b == '"' || b == '\\') {
        line.raw(address + copied, i - copied);
        escape(b);
        copied = i + 1;
      }
    }
    line.raw(address + copied, length - copied).raw('"');
  }

  private void escape(byte b) {
    switch (b) {
      case '"', '\\' -> line.raw('\\').raw(b);
      case '\n' -> line.raw("\\n");
      case '\r' -> line.raw("\\r");
      case '\t' -> line.raw("\\t");
      case 7 -> line.raw("\\a");
      case '\b' -> line.raw("\\b");
      default -> line.raw("\\x").raw(HEX.charAt((b >> 4) & 15)).raw(HEX.charAt(b & 15));
    }
  }

  @Override
  public void close() {
    line.close();
  }
}
