package dev.millrace.engine.admin;

import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * SAVE, BGSAVE, BGREWRITEAOF, LASTSAVE and SHUTDOWN. SAVE blocks only the calling client: it works
 * like BGSAVE, but replies when the save is complete.
 *
 * <p>Owned by: executor thread.
 */
public final class PersistenceCommands implements CommandGroup {
  private static final CommandError SAVING =
      new CommandError("ERR Background save already in progress");
  private static final CommandError BUSY =
      new CommandError(
          "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE"
              + " in order to schedule a BGSAVE whenever possible.");
  private static final CommandError REWRITING =
      new CommandError("ERR Background append only file rewriting already in progress");
  private static final CommandError NOT_SHUTTING_DOWN =
      new CommandError("ERR No shutdown in progress.");
  private static final CommandError SHUTDOWN_FAILED =
      new CommandError("ERR Errors trying to SHUTDOWN. Check logs.");

  private static final CommandError IN_TRANSACTION =
      new CommandError("ERR Command not allowed inside a transaction");

  private static final CommandError NOTHING_TO_CANCEL =
      new CommandError("ERR Background saving is currently not in progress or scheduled");
  private static final String UNSAFE =
      "ERR SHUTDOWN SAFE refused: this node is a cluster master. Fail over to a replica first, or add FORCE.";
  private static final byte[] ABORT = "abort".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] FAILOVER = "failover".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] NOSAVE = "nosave".getBytes(StandardCharsets.US_ASCII);

  private final Persistence persistence;
  private final Lifecycle lifecycle;
  private final Clients clients;
  private final @Nullable ClusterShutdown cluster;

  /**
   * Creates the commands.
   *
   * @param cluster null outside cluster mode
   */
  public PersistenceCommands(
      Persistence persistence,
      Lifecycle lifecycle,
      Clients clients,
      @Nullable ClusterShutdown cluster) {
    this.cluster = cluster;
    this.persistence = persistence;
    this.lifecycle = lifecycle;
    this.clients = clients;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        ServerDeclarations.lastsave()
            .handledBy(call -> call.reply().integer(persistence.lastSaveMillis() / 1000)));
    table.add(ServerDeclarations.save().handledBy(this::save));
    table.add(ServerDeclarations.bgsave(table.version()).handledBy(this::backgroundSave));
    table.add(ServerDeclarations.bgrewriteaof().handledBy(this::rewriteAof));
    table.add(
        ServerDeclarations.shutdown()
            .arguments(
                table.laterArguments(
                    Argument.token("safe", "SAFE").since("9.0.0").optional(),
                    Argument.token("failover", "FAILOVER").since("9.0.0").optional()))
            .allowedWhileBusy(PersistenceCommands::mayInterruptScript)
            .handledBy(this::shutdown));
  }

  private void save(Call call) {
    if (call.client().mayNotBlock()) {
      throw IN_TRANSACTION;
    }
    SaveReply reply = new SaveReply();
    Persistence.Outcome outcome = persistence.saveInForeground(reply::ended);
    if (outcome == Persistence.Outcome.ALREADY) {
      throw SAVING;
    }
    if (outcome != Persistence.Outcome.STARTED && outcome != Persistence.Outcome.SCHEDULED) {
      throw BUSY;
    }
    reply.begin(clients, call);
  }

  /**
   * Sends the reply to SAVE when the snapshot ends. If the snapshot ends before the command handler
   * returns, the client does not have to block.
   */
  private static final class SaveReply {
    private @Nullable Waiting waiting;
    private @Nullable Boolean saved;

    void begin(Clients clients, Call call) {
      if (saved != null) {
        write(call.client(), saved);
      } else {
        waiting = Waiting.begin(clients, call);
      }
    }

    void ended(boolean ok) {
      saved = ok;
      if (waiting != null) {
        waiting.end(client -> write(client, ok));
      }
    }

    private static void write(Client client, boolean ok) {
      if (ok) {
        client.reply().ok();
      } else {
        client.reply().error("ERR The dataset could not be saved. Check logs.");
      }
    }
  }

  private void backgroundSave(Call call) {
    if (call.argc() == 2 && call.text(1).equalsIgnoreCase("cancel") && !call.repliesAsRedis70()) {
      cancelSave(call);
      return;
    }
    boolean schedule = false;
    if (call.argc() > 1) {
      schedule = call.argc() == 2 && call.text(1).equalsIgnoreCase("schedule");
      if (!schedule) {
        throw CommandError.SYNTAX;
      }
    }
    switch (persistence.save(schedule, saved -> {})) {
      case STARTED -> call.reply().simple("Background saving started");
      case SCHEDULED -> call.reply().simple("Background saving scheduled");
      case ALREADY -> throw SAVING;
      case BUSY -> throw BUSY;
    }
  }

  private void cancelSave(Call call) {
    switch (persistence.cancelSave()) {
      case RUNNING -> call.reply().simple("Background saving cancelled");
      case SCHEDULED -> call.reply().simple("Scheduled background saving cancelled");
      case NOTHING -> throw NOTHING_TO_CANCEL;
    }
  }

  private void rewriteAof(Call call) {
    switch (persistence.takeBase()) {
      case STARTED -> call.reply().simple("Background append only file rewriting started");
      case SCHEDULED, BUSY ->
          call.reply().simple("Background append only file rewriting scheduled");
      case ALREADY -> throw REWRITING;
    }
  }

  /**
   * Whether this SHUTDOWN may run while a script is busy. Saving is not allowed, because it would
   * capture only part of the script's writes. FAILOVER is not allowed, because it would wait for
   * the script.
   */
  private static boolean mayInterruptScript(Request shutdown) {
    return has(shutdown, ABORT) || (has(shutdown, NOSAVE) && !has(shutdown, FAILOVER));
  }

  private static boolean has(Request shutdown, byte[] option) {
    for (int i = 1; i < shutdown.argc(); i++) {
      if (shutdown.is(i, option)) {
        return true;
      }
    }
    return false;
  }

  private void shutdown(Call call) {
    Boolean save = null;
    boolean now = false;
    boolean force = false;
    boolean abort = false;
    boolean safe = false;
    boolean failover = false;
    for (int i = 1; i < call.argc(); i++) {
      switch (call.text(i).toLowerCase(Locale.ROOT)) {
        case "nosave" -> save = requireConsistent(save, false);
        case "save" -> save = requireConsistent(save, true);
        case "now" -> now = true;
        case "force" -> force = true;
        case "abort" -> abort = true;
        case "safe" -> safe = true;
        case "failover" -> failover = true;
        default -> throw CommandError.SYNTAX;
      }
    }
    if ((safe || failover) && call.repliesAsRedis70()) {
      throw CommandError.SYNTAX;
    }
    if (abort) {
      if (call.argc() > 2) {
        throw CommandError.SYNTAX;
      }
      if (!lifecycle.abortShutdown()) {
        throw NOT_SHUTTING_DOWN;
      }
      call.reply().ok();
      return;
    }
    if (call.client().mayNotBlock()) {
      throw SHUTDOWN_FAILED;
    }
    Waiting waiting = Waiting.begin(clients, call);
    Lifecycle.Shutdown options = new Lifecycle.Shutdown(save, now, force);
    boolean refuseIfMaster = safe && !force;
    if (failover && cluster != null) {
      cluster.failOver(() -> beginShutdown(options, refuseIfMaster, waiting));
    } else {
      beginShutdown(options, refuseIfMaster, waiting);
    }
  }

  private void beginShutdown(Lifecycle.Shutdown options, boolean refuseIfMaster, Waiting waiting) {
    if (refuseIfMaster && cluster != null && cluster.isMaster()) {
      waiting.end(client -> client.reply().error(UNSAFE));
      return;
    }
    lifecycle.shutdown(
        options, reason -> waiting.end(client -> client.reply().error(SHUTDOWN_FAILED.reply())));
  }

  private static Boolean requireConsistent(@Nullable Boolean before, boolean save) {
    if (before != null && before != save) {
      throw CommandError.SYNTAX;
    }
    return save;
  }
}
