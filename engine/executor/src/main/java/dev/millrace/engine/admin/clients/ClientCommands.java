package dev.millrace.engine.admin.clients;

import dev.millrace.engine.command.Blocker;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.command.MasterPeer;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.tracking.TrackingCommands;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The CLIENT command.
 *
 * <p>Owned by: executor thread.
 */
public final class ClientCommands implements CommandGroup {
  private static final CommandError BAD_TIMEOUT =
      new CommandError("ERR timeout is not an integer or out of range");
  private static final CommandError NEGATIVE_TIMEOUT = new CommandError("ERR timeout is negative");
  private static final CommandError BAD_PAUSE =
      new CommandError("ERR CLIENT PAUSE mode must be WRITE or ALL");
  private static final CommandError BAD_ID = new CommandError("ERR Invalid client ID");
  private static final CommandError NO_SUCH_CLIENT = new CommandError("ERR No such client");
  private static final CommandError BAD_REASON =
      new CommandError("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");

  private static final byte[] ON = "on".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] OFF = "off".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LIB_NAME = "lib-name".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LIB_VER = "lib-ver".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] SKIP = "skip".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] TYPE = "type".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ID = "id".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] WRITE = "write".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ALL = "all".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] TIMEOUT = "timeout".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ERROR = "error".getBytes(StandardCharsets.US_ASCII);

  private final Clients clients;
  private final TrackingCommands tracking;
  private final Predicate<String> isUser;

  /**
   * Creates the commands.
   *
   * @param isUser tests whether an ACL user exists
   */
  public ClientCommands(Clients clients, TrackingCommands tracking, Predicate<String> isUser) {
    this.isUser = isUser;
    this.clients = clients;
    this.tracking = tracking;
  }

  @Override
  public void declare(CommandTable table) {
    Command.Builder client =
        ClientDeclarations.client()
            .subcommand(
                ClientDeclarations.clientList()
                    .arguments(table.laterArguments(ClientDeclarations.laterListFilters()))
                    .handledBy(this::list))
            .subcommand(ClientDeclarations.clientTracking().handledBy(tracking::tracking))
            .subcommand(ClientDeclarations.clientUnblock().handledBy(this::unblock))
            .subcommand(ClientDeclarations.clientInfo().handledBy(ClientCommands::info))
            .subcommand(ClientDeclarations.clientTrackinginfo().handledBy(TrackingCommands::info))
            .subcommand(
                ClientDeclarations.clientId()
                    .handledBy(call -> call.reply().integer(call.client().id())))
            .subcommand(ClientDeclarations.clientCaching().handledBy(TrackingCommands::caching))
            .subcommand(
                ClientDeclarations.clientKill()
                    .arguments(table.laterArguments(ClientDeclarations.laterKillFilters()))
                    .handledBy(this::kill))
            .subcommand(ClientDeclarations.clientPause().handledBy(this::pause))
            .subcommand(ClientDeclarations.clientUnpause().handledBy(this::unpause))
            .subcommand(ClientDeclarations.clientGetredir().handledBy(TrackingCommands::redirect))
            .subcommand(ClientDeclarations.clientGetname().handledBy(ClientCommands::getName))
            .subcommand(ClientDeclarations.clientSetname().handledBy(ClientCommands::setName))
            .subcommand(ClientDeclarations.clientReply().handledBy(ClientCommands::replies))
            .subcommand(ClientDeclarations.clientNoEvict().handledBy(ClientCommands::noEvict))
            .subcommand(ClientDeclarations.clientHelp().handledBy(help()));
    if (table.mode().hasDataset()) {
      // These subcommands are newer than Redis 7.0; Sentinel mode has only the 7.0 set.
      client
          .subcommand(ClientDeclarations.clientNoTouch().handledBy(ClientCommands::noTouch))
          .subcommand(ClientDeclarations.clientSetinfo().handledBy(ClientCommands::setInfo))
          .subcommand(ClientDeclarations.clientCapa().handledBy(ClientCommands::capabilities));
      if (!table.version().isRedis70()) {
        client.subcommand(
            ClientDeclarations.clientImportSource().handledBy(ClientCommands::importSource));
      }
    }
    table.add(client);
  }

  private static dev.millrace.engine.command.CommandHandler help() {
    return HelpText.of(
        "CLIENT",
        "CACHING (YES|NO)",
        "    Turns tracking on or off for the next command; requires tracking.",
        "GETNAME",
        "    The name of this connection.",
        "GETREDIR",
        "    The client that receives this connection's invalidations; -1 without tracking.",
        "ID",
        "    The ID of this connection.",
        "INFO",
        "    Describes this connection.",
        "KILL <ip:port>",
        "    Closes the connection from an address.",
        "KILL <option> <value> [<option> <value> ...]",
        "    Closes connections that match all of: ID <id>, ADDR <ip:port>,",
        "    LADDR <ip:port>, TYPE (NORMAL|MASTER|REPLICA|PUBSUB), USER <name>,",
        "    SKIPME (YES|NO), which defaults to YES.",
        "LIST [TYPE (NORMAL|MASTER|REPLICA|PUBSUB)] [ID <id> ...]",
        "    Describes connections, one per line.",
        "NO-EVICT (ON|OFF)",
        "    Whether this connection is exempt from client eviction.",
        "NO-TOUCH (ON|OFF)",
        "    Whether this connection leaves the LRU/LFU data of keys unchanged.",
        "PAUSE <milliseconds> [WRITE|ALL]",
        "    Pauses all commands, or only writes.",
        "REPLY (ON|OFF|SKIP)",
        "    Whether this connection gets replies; SKIP drops the next one.",
        "SETINFO (LIB-NAME|LIB-VER) <value>",
        "    Sets the name or version of this connection's client library.",
        "SETNAME <name>",
        "    Names this connection.",
        "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]",
        "         [OPTIN] [OPTOUT] [NOLOOP]",
        "    Whether this connection is notified when keys that it has read change.",
        "TRACKINGINFO",
        "    How this connection tracks keys.",
        "UNBLOCK <id> [TIMEOUT|ERROR]",
        "    Unblocks a blocked client.",
        "UNPAUSE",
        "    Ends a pause.");
  }

  private void list(Call call) {
    List<Client> visibleClients = visibleClients();
    List<Client> shown = new ArrayList<>();
    MasterPeer master = clients.master();
    if (call.argc() == 2) {
      shown.addAll(visibleClients);
    } else if (call.argc() == 4 && call.is(2, TYPE)) {
      ClientFilter.Kind kind = ClientFilter.Kind.parse(call, 3);
      for (Client client : visibleClients) {
        if (ClientFilter.Kind.of(client) == kind) {
          shown.add(client);
        }
      }
    } else if (call.argc() > 3 && call.is(2, ID) && !hasFilterAfterIds(call)) {
      for (int i = 3; i < call.argc(); i++) {
        long id = call.longArgument(i, BAD_ID);
        for (Client client : visibleClients) {
          if (client.id() == id) {
            shown.add(client);
          }
        }
      }
    } else if (!call.repliesAsRedis70()) {
      ClientFilter filter = ClientFilter.parse(call, isUser, false);
      for (Client client : visibleClients) {
        if (master != null && client == master.client()
            ? filter.accepts(master)
            : filter.accepts(client)) {
          shown.add(client);
        }
      }
    } else {
      throw CommandError.SYNTAX;
    }
    // Write line by line, because there may be many clients.
    ReplyWriter reply = call.reply();
    reply.beginVerbatim("txt");
    for (Client client : shown) {
      reply.part(
          master != null && client == master.client()
              ? ClientDescription.line(master, call.serverMillis(), call.version())
              : ClientDescription.line(client, call.serverMillis(), call.version()));
      reply.part("\n");
    }
    reply.endVerbatim();
  }

  private static boolean hasFilterAfterIds(Call call) {
    for (int i = 4; i < call.argc() - 1; i++) {
      if (!Decimal.isLong(call.address(i), call.length(i))) {
        return !call.repliesAsRedis70();
      }
    }
    return false;
  }

  /** Returns all clients that have not been killed, including the master link. */
  private List<Client> visibleClients() {
    List<Client> visibleClients = new ArrayList<>(clients.size() + 1);
    MasterPeer master = clients.master();
    if (master != null) {
      visibleClients.add(master.client());
    }
    for (Client client : clients.all()) {
      if (!client.isKilled()) {
        visibleClients.add(client);
      }
    }
    return visibleClients;
  }

  private static void info(Call call) {
    String line = ClientDescription.line(call.client(), call.serverMillis(), call.version()) + "\n";
    call.reply().verbatim("txt", line.getBytes(StandardCharsets.ISO_8859_1));
  }

  private void kill(Call call) {
    if (call.argc() == 3) {
      if (close(ClientFilter.byAddress(call, call.text(2)), call.client()) == 0) {
        throw NO_SUCH_CLIENT;
      }
      call.reply().ok();
      return;
    }
    call.reply().integer(close(ClientFilter.parse(call, isUser, true), call.client()));
  }

  private int close(ClientFilter filter, Client caller) {
    int closed = 0;
    MasterPeer master = clients.master();
    if (master != null && filter.accepts(master)) {
      closed++;
      master.disconnect();
    }
    for (Client client : clients.all()) {
      if (Clients.isDisconnecting(client) || !filter.accepts(client)) {
        continue;
      }
      closed++;
      if (client == caller) {
        client.closeAfterReply();
      } else {
        client.kill();
      }
    }
    return closed;
  }

  private static CommandError usageError(Call call) {
    return new CommandError(
        "ERR unknown subcommand or wrong number of arguments for '"
            + call.text(1)
            + "'. Try CLIENT HELP.");
  }

  private void pause(Call call) {
    boolean writesOnly = false;
    if (call.argc() > 4) {
      throw usageError(call);
    }
    if (call.argc() == 4) {
      writesOnly = call.is(3, WRITE);
      if (!writesOnly && !call.is(3, ALL)) {
        throw BAD_PAUSE;
      }
    }
    long millis = call.longArgument(2, BAD_TIMEOUT);
    if (millis < 0) {
      throw NEGATIVE_TIMEOUT;
    }
    long until = call.serverMillis() + millis;
    if (until < 0 && !call.repliesAsRedis70()) {
      throw new CommandError("ERR timeout is out of range");
    }
    clients.pauses().pause(until < 0 ? Long.MAX_VALUE : until, writesOnly, call.serverMillis());
    call.reply().ok();
  }

  private void unpause(Call call) {
    clients.pauses().unpause();
    call.reply().ok();
  }

  private void unblock(Call call) {
    boolean withError = false;
    if (call.argc() == 4) {
      withError = call.is(3, ERROR);
      if (!withError && !call.is(3, TIMEOUT)) {
        throw BAD_REASON;
      }
    } else if (call.argc() > 4) {
      throw usageError(call);
    }
    Client client = clients.byId(call.longArgument(2));
    Blocker blocker = client == null ? null : client.blocker();
    if (client == null || blocker == null || !blocker.isInterruptible()) {
      call.reply().integer(0);
      return;
    }
    clients.endWait(client, withError ? "UNBLOCKED client unblocked via CLIENT UNBLOCK" : null);
    call.reply().integer(1);
  }

  private static void getName(Call call) {
    String name = call.client().name();
    if (name.isEmpty()) {
      call.reply().nullBulk();
    } else {
      call.reply().bulk(name);
    }
  }

  private static void setName(Call call) {
    ConnectionCommands.setName(call, 2);
    call.reply().ok();
  }

  private static void replies(Call call) {
    Client client = call.client();
    if (call.is(2, ON)) {
      client.replyMode(Client.ReplyMode.ON);
      call.reply().ok();
    } else if (call.is(2, OFF)) {
      client.replyMode(Client.ReplyMode.OFF);
    } else if (call.is(2, SKIP)) {
      if (client.replyMode() != Client.ReplyMode.OFF) {
        client.replyMode(Client.ReplyMode.SKIP_NEXT);
      }
    } else {
      throw CommandError.SYNTAX;
    }
  }

  private static void noTouch(Call call) {
    if (!call.is(2, ON) && !call.is(2, OFF)) {
      throw CommandError.SYNTAX;
    }
    call.client().noTouch(call.is(2, ON));
    call.reply().ok();
  }

  private static void setInfo(Call call) {
    boolean name = call.is(2, LIB_NAME);
    if (!name && !call.is(2, LIB_VER)) {
      throw new CommandError("ERR Unrecognized option '" + call.text(2) + "'");
    }
    String value =
        ConnectionCommands.name(
            call, 3, call.text(2) + " cannot contain spaces, newlines or special characters.");
    if (name) {
      call.client().options().libraryName(value);
    } else {
      call.client().options().libraryVersion(value);
    }
    call.reply().ok();
  }

  private static void noEvict(Call call) {
    if (!call.is(2, ON) && !call.is(2, OFF)) {
      throw CommandError.SYNTAX;
    }
    call.client().options().noEvict(call.is(2, ON));
    call.reply().ok();
  }

  /**
   * Implements CLIENT CAPA. The {@code redirect} capability is recorded so that CLIENT LIST can
   * filter by it. The capability has no other effect, because a Millrace replica never redirects
   * its clients.
   */
  private static void capabilities(Call call) {
    for (int i = 2; i < call.argc(); i++) {
      if (call.text(i).equalsIgnoreCase("redirect")) {
        call.client().options().understandRedirects();
      }
    }
    call.reply().ok();
  }

  /**
   * Implements CLIENT IMPORT-SOURCE. Import mode is not supported, so this replies as Valkey does
   * with {@code import-mode no}.
   */
  private static void importSource(Call call) {
    if (!call.is(2, OFF)) {
      throw call.is(2, ON)
          ? new CommandError("ERR Server is not in import mode")
          : CommandError.SYNTAX;
    }
    call.reply().ok();
  }
}
