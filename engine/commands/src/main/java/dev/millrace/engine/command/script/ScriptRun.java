package dev.millrace.engine.command.script;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.protocol.Request;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of a running script. One instance is reused for all scripts.
 *
 * <p>Owned by: executor thread.
 */
final class ScriptRun {
  static final String SCRIPT_BUSY =
      "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";
  static final String FUNCTION_BUSY =
      "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.";

  private final Environment environment;
  Client caller;

  /** The request that invoked the script. */
  Request request = new Request();

  String name = "";
  boolean isFunction;
  boolean readOnly;
  boolean allowOom;
  long nowMillis;
  long startNanos;

  /** The RESP version of the replies to the script's commands. */
  int protocol;

  /** False while the script has disabled propagation with {@code redis.set_repl}. */
  boolean propagates;

  /**
   * Whether the script may access keys in several hash slots. Its declared keys must always share
   * one slot.
   */
  boolean allowCrossSlot;

  /** The slot of the keys accessed so far; -1 if there are none. */
  int slot;

  /** Whether the script has run a write command. */
  boolean wrote;

  /** Whether the script has exceeded the busy threshold. */
  boolean slow;

  /** The error that aborts the script; null unless it was killed. */
  @Nullable String killText;

  /** Creates the instance, with any client as the caller until {@link #begin}. */
  ScriptRun(Environment environment, Client placeholder) {
    this.environment = environment;
    this.caller = placeholder;
  }

  void begin(
      Client caller,
      Request request,
      String name,
      boolean isFunction,
      @Nullable Set<ScriptFlag> flags,
      boolean readOnlyCommand,
      long nowMillis) {
    this.caller = caller;
    this.request = request;
    this.name = name;
    this.isFunction = isFunction;
    this.readOnly = readOnlyCommand || (flags != null && flags.contains(ScriptFlag.NO_WRITES));
    this.allowOom = flags != null && flags.contains(ScriptFlag.ALLOW_OOM);
    this.allowCrossSlot = flags == null || flags.contains(ScriptFlag.ALLOW_CROSS_SLOT_KEYS);
    this.nowMillis = nowMillis;
    this.startNanos = environment.nanoTime();
    this.protocol = 2;
    this.propagates = true;
    this.wrote = false;
    this.slow = false;
    this.killText = null;
  }

  /**
   * Whether the script has written data or runs inside a transaction. Killing it would then leave
   * the work half done.
   */
  boolean mustFinish() {
    return wrote || caller.isExecuting();
  }

  /** The BUSY error sent to other clients during a slow script. */
  String busyText() {
    return isFunction ? FUNCTION_BUSY : SCRIPT_BUSY;
  }

  long millis() {
    return (environment.nanoTime() - startNanos) / 1_000_000;
  }
}
