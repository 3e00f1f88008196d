package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Deduplicating;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Refusal.Check;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.Transaction;
import dev.millrace.engine.pipeline.Gatekeeper.Context;
import dev.millrace.engine.protocol.Request;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a command may run. Every way to run one asks here, and {@link Route} lists the
 * exceptions.
 *
 * <p>Owned by: executor thread.
 */
final class Admission {
  private final Call call;
  private final Gatekeeper[] gatekeepers;
  private AccessCheck access = AccessCheck.NONE;
  private @Nullable SlotCheck slots;
  private @Nullable String busyError;

  Admission(Call call, List<Gatekeeper> gatekeepers) {
    this.call = call;
    this.gatekeepers = gatekeepers.toArray(new Gatekeeper[0]);
  }

  /**
   * Returns the first check that a command fails, or null if it may run.
   *
   * @param client the sender of the outermost request
   * @param command a command whose arity the request satisfies
   */
  @Nullable Refusal check(Route route, Client client, Request request, Command command) {
    String text = route.requires(Check.SESSION) ? sessionError(client, command) : null;
    if (text != null) {
      return new Refusal(Check.SESSION, text);
    }
    Route rest = client.isMasterOrInternal() ? Route.REPLAYED : route;
    text =
        rest.requires(Check.ACL) && !client.user().mayDoAll()
            ? aclError(rest, client, request, command)
            : null;
    if (text != null) {
      return new Refusal(Check.ACL, text);
    }
    text =
        slots != null && rest.requires(Check.SLOT)
            ? slotError(slots, rest, client, request, command)
            : null;
    if (text != null) {
      return new Refusal(Check.SLOT, text);
    }
    text = rest.requires(Check.STATE) ? stateError(rest, client, request, command) : null;
    if (text != null) {
      return new Refusal(Check.STATE, text);
    }
    text = rest.requires(Check.MODE) ? modeError(client, request, command) : null;
    return text == null ? null : new Refusal(Check.MODE, text);
  }

  private @Nullable String sessionError(Client client, Command command) {
    if (!client.isAuthenticated() && !command.has(CommandFlag.NO_AUTH) && !access.isOpen()) {
      return "NOAUTH Authentication required.";
    }
    return client.transaction().isOpen() && command.has(CommandFlag.NO_MULTI)
        ? "ERR Command not allowed inside a transaction"
        : null;
  }

  private @Nullable String aclError(Route route, Client client, Request request, Command command) {
    return switch (route) {
      case TRANSACTION -> access.refusalInExec(client, request, command);
      case SCRIPT, SCRIPT_AFTER_WRITE -> access.refusalInScript(client, request, command);
      default -> access.refusal(client, request, command);
    };
  }

  private static @Nullable String slotError(
      SlotCheck slots, Route route, Client client, Request request, Command command) {
    return switch (route) {
      case SCRIPT, SCRIPT_AFTER_WRITE, ONCE -> slots.refusalInScript(client, request, command);
      case RESUMED_WRITE, RESUMED_READ, RESUMED_AS_REDIS_7_0 ->
          slots.redirectionOfBlocked(client, request, command);
      default -> slots.redirection(client, request, command);
    };
  }

  private @Nullable String stateError(
      Route route, Client client, Request request, Command command) {
    Command effective = command.resolveFlags(request);
    Context context = contextOf(route, client, command);
    String error = stateError(effective, context);
    if (error == null) {
      return command.has(Trait.RUNS_QUEUE) ? stateErrorOfQueued(client.transaction()) : null;
    }
    if (context == Context.TO_RUN && mayRepeatReply(client, request, command, effective)) {
      return null;
    }
    return route == Route.CLIENT && command.has(Trait.TELLS_HEALTH)
        ? ReplicaGreeting.refusal(client, error)
        : error;
  }

  private static Context contextOf(Route route, Client client, Command command) {
    if (route != Route.CLIENT) {
      return route == Route.RESUMED_WRITE ? Context.TO_RESUME : Context.INDIRECTLY;
    }
    return client.transaction().isOpen() && !command.has(Trait.ENDS_TRANSACTION)
        ? Context.TO_QUEUE
        : Context.TO_RUN;
  }

  /** The retry of a completed write changes nothing, so the limits on writes do not apply to it. */
  private boolean mayRepeatReply(
      Client client, Request request, Command command, Command effective) {
    return command.handler() instanceof Deduplicating handler
        && !isBusy()
        && stateError(effective, Context.TO_REPEAT) == null
        && handler.hasCompleted(client, request);
  }

  private @Nullable String stateErrorOfQueued(Transaction transaction) {
    List<Command> kinds = transaction.kinds();
    for (int i = 0; i < kinds.size(); i++) {
      String error = stateError(kinds.get(i), Context.INDIRECTLY);
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  /** Why the server cannot run a command at this moment (memory, disk, replicas), or null. */
  @Nullable String stateError(Command command, Context context) {
    for (Gatekeeper gatekeeper : gatekeepers) {
      String error = gatekeeper.refusal(command, context);
      if (error != null) {
        Client client = call.current();
        if (client != null) {
          gatekeeper.refused(client);
        }
        return error;
      }
    }
    return null;
  }

  private @Nullable String modeError(Client client, Request request, Command command) {
    if (busyError != null && !command.isAllowedWhileBusy(request)) {
      return busyError;
    }
    if (client.isSubscriber()
        && client.reply().protocol() == 2
        && !command.has(Trait.SERVES_LISTENERS)) {
      return "ERR Can't execute '"
          + command.fullName()
          + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context";
    }
    return (client.isMonitor() || client.isReplica()) && command.touchesData()
        ? "ERR Replica can't interact with the keyspace"
        : null;
  }

  /** Whether other clients are being served in the middle of a slow script. */
  boolean isBusy() {
    return busyError != null;
  }

  void busy(@Nullable String error) {
    busyError = error;
  }

  AccessCheck access() {
    return access;
  }

  void access(AccessCheck check) {
    access = check;
  }

  /** Null outside a cluster. */
  @Nullable SlotCheck slots() {
    return slots;
  }

  void slots(SlotCheck check) {
    slots = check;
  }
}
