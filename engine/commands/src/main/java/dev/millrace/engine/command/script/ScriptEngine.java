package dev.millrace.engine.command.script;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.script.GlobalArray;
import dev.millrace.engine.script.Interrupt;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaLibrary;
import dev.millrace.engine.script.LuaState;
import dev.millrace.engine.script.LuaValues;
import dev.millrace.engine.script.RandomNumbers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one script or function at a time: sets up its command context, enforces the time limit, and
 * replies to the caller.
 *
 * <p>Owned by: executor thread.
 */
public final class ScriptEngine implements Interrupt, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ScriptEngine.class);

  /** Memory limit per Lua state, including uncollected garbage. */
  static final long MEMORY_BYTES_MAX = 512L << 20;

  /**
   * Stack size required by the thread that runs scripts. Nested values are converted recursively up
   * to Lua's stack limit, and a Java stack overflow inside an upcall from C kills the process.
   */
  public static final long STACK_BYTES = 64L << 20;

  private static final String KILLED_BY_USER = "ERR Script killed by user with SCRIPT KILL...";
  private static final String KILLED_BY_SHUTDOWN =
      "ERR Script killed because the server is shutting down";

  private final Environment environment;
  private final ScriptCalls calls;
  private final ScriptRun reusedRun;
  private final RandomNumbers random = new RandomNumbers();
  private final Supplier<ScriptRunner> runner;
  private final LongSupplier busyMillis;
  private final Supplier<List<Path>> directories;
  private OtherClients others = OtherClients.NONE;
  private volatile boolean shuttingDown;

  /**
   * Creates the engine.
   *
   * @param runner runs commands; resolved when the first script runs
   * @param busyMillis how long a script may run before other clients get BUSY; 0 for no limit
   * @param directories directories for a temporary copy of the Lua library, if it cannot be loaded
   *     from memory
   */
  public ScriptEngine(
      Environment environment,
      CommandTable commands,
      ReplyPool replies,
      Supplier<ScriptRunner> runner,
      LongSupplier busyMillis,
      Supplier<List<Path>> directories) {
    this.environment = environment;
    this.calls = new ScriptCalls(commands.typed(), replies, commands.version());
    this.reusedRun = new ScriptRun(environment, calls.client());
    this.runner = runner;
    this.busyMillis = busyMillis;
    this.directories = directories;
  }

  /**
   * Sets the callback that serves other clients during a slow script. Call before the first script
   * runs.
   */
  public void others(OtherClients value) {
    others = value;
  }

  /** Allows scripts to run CLIENT, DEBUG and related commands. Tests enable this through DEBUG. */
  public void unrestricted(boolean value) {
    calls.unrestricted(value);
  }

  /**
   * Signals shutdown: a slow script is killed and its writes are not propagated. May be called from
   * any thread.
   */
  public void signalShutdown() {
    shuttingDown = true;
  }

  /** The generator behind {@code math.random}, shared by scripts and functions. */
  RandomNumbers random() {
    return random;
  }

  ScriptCalls calls() {
    return calls;
  }

  ScriptRunner runner() {
    return runner.get();
  }

  /** Whether a script is running. */
  public boolean isRunning() {
    return calls.run() != null;
  }

  /** The running script, or null. */
  @Nullable ScriptRun running() {
    return calls.run();
  }

  @Override
  public boolean shouldAbort() {
    ScriptRun run = calls.run();
    if (run == null) {
      return false;
    }
    long limit = busyMillis.getAsLong();
    if (limit > 0 && run.caller.connection() != null && run.millis() >= limit) {
      if (!run.slow) {
        run.slow = true;
        LOG.warn(
            "Slow script detected: still in execution after {} milliseconds. You can try killing"
                + " the script using the {} KILL command. Script name is: {}.",
            run.millis(),
            run.isFunction ? "FUNCTION" : "SCRIPT",
            run.name);
      }
      if (run.killText == null) {
        others.serve(run.caller, run.busyText());
      }
      if (shuttingDown) {
        run.killText = KILLED_BY_SHUTDOWN;
      }
    }
    return run.killText != null;
  }

  /** The error message for a script that {@link #shouldAbort} has interrupted. */
  String killText() {
    return Objects.requireNonNull(Objects.requireNonNull(calls.run()).killText);
  }

  /**
   * Kills the running script. Returns false, without killing it, if the script has written data or
   * is part of a transaction.
   */
  public boolean killForShutdown() {
    ScriptRun run = Objects.requireNonNull(calls.run());
    if (run.mustFinish()) {
      return false;
    }
    run.killText = KILLED_BY_SHUTDOWN;
    return true;
  }

  /** Implements SCRIPT KILL and FUNCTION KILL. */
  void kill(boolean function) {
    ScriptRun run = calls.run();
    if (run == null) {
      throw new CommandError("NOTBUSY No scripts in execution right now.");
    }
    if (run.isFunction != function) {
      throw new CommandError(run.busyText());
    }
    if (run.caller.connection() == null) {
      throw new CommandError(
          "UNKILLABLE The busy script was sent by a master instance in the context of replication"
              + " and cannot be killed.");
    }
    if (run.wrote) {
      throw new CommandError(
          "UNKILLABLE Sorry the script already executed write commands against the dataset. You"
              + " can either wait the script termination or kill the server in a hard way using the"
              + " SHUTDOWN NOSAVE command.");
    }
    run.killText = KILLED_BY_USER;
  }

  /** Rejects a script whose flags conflict with the calling command or the server state. */
  void checkAllowed(Client caller, @Nullable Set<ScriptFlag> flags, boolean readOnly) {
    if (flags != null && flags.contains(ScriptFlag.NO_CLUSTER) && runner.get().isInCluster()) {
      throw new CommandError("ERR Can not run script on cluster, 'no-cluster' flag is set.");
    }
    Command kind = flags == null ? ScriptKinds.withoutShebang() : ScriptKinds.of(flags);
    String refusal = runner.get().refusalToStart(caller, kind);
    if (refusal == null || flags == null) {
      checkReadOnly(kind, readOnly);
    }
    if (refusal == null) {
      return;
    }
    if (flags == null) {
      throw new CommandError(refusal);
    }
    throw new CommandError(
        switch (refusal.substring(0, refusal.indexOf(' '))) {
          case "MISCONF" ->
              refusal.contains("RDB snapshots")
                  ? "MISCONF Redis is configured to save RDB snapshots, but it's currently unable"
                      + " to persist to disk. Writable scripts are blocked. Use 'no-writes' flag"
                      + " for read only scripts."
                  : "MISCONF Redis is configured to persist data to AOF, but it's currently unable"
                      + " to persist to disk. Writable scripts are blocked. Use 'no-writes' flag"
                      + " for read only scripts. AOF error: "
                      + refusal.substring(refusal.lastIndexOf(':') + 2);
          case "MASTERDOWN" ->
              "MASTERDOWN Link with MASTER is down, replica-serve-stale-data is set to 'no' and"
                  + " 'allow-stale' flag is not set on the script.";
          case "READONLY" -> "READONLY Can not run script with write flag on readonly replica";
          case "OOM" -> {
            checkReadOnly(kind, readOnly);
            yield "OOM allow-oom flag is not set on the script, can not run it when used memory >"
                + " 'maxmemory'";
          }
          default -> refusal;
        });
  }

  private static void checkReadOnly(Command kind, boolean readOnly) {
    if (readOnly && kind.isWrite()) {
      throw new CommandError("ERR Can not execute a script with write flag using *_ro command.");
    }
  }

  /**
   * Calls a Lua function and sends its result to the client. The function and then its arguments
   * must already be pushed on the main Lua stack.
   *
   * @param name the script name used in messages
   * @param flags the declared flags; null for a script without a shebang
   */
  void run(
      Call call,
      LuaState state,
      String name,
      boolean function,
      @Nullable Set<ScriptFlag> flags,
      boolean readOnly,
      int arguments) {
    Client client = call.client();
    Request request = call.request();
    Command command = call.command();
    long nowMillis = call.serverMillis();
    ScriptRunner scriptRunner = runner.get();
    ScriptRun run = reusedRun;
    run.begin(client, request, name, function, flags, readOnly, nowMillis);
    run.slot = run.allowCrossSlot ? -1 : scriptRunner.slot(client, request, command);
    boolean succeeded;
    calls.begin(run, scriptRunner);
    client.runsScript(true);
    try {
      boolean timed = client.connection() != null && busyMillis.getAsLong() > 0;
      succeeded = state.call(arguments, 1, timed);
    } finally {
      client.runsScript(false);
      calls.end();
      call.begin(client, request, command, nowMillis);
    }
    if (shuttingDown && run.killText != null && run.mustFinish()) {
      scriptRunner.abandon();
    }
    long lua = state.main();
    if (succeeded) {
      LuaReplies.write(lua, client.reply(), run.protocol, scriptRunner);
    } else {
      replyWithError(lua, client.reply(), name, scriptRunner);
    }
    state.endCall();
  }

  private static void replyWithError(
      long lua, ReplyWriter reply, String name, ScriptRunner scriptRunner) {
    int top = LuaApi.top(lua);
    if (LuaApi.type(lua, top) != LuaApi.TYPE_TABLE) {
      String text =
          LuaValues.isText(lua, top) ? LuaValues.textUntilNul(lua, top) : "execution failure";
      String error = "ERR Error running script " + name + ", " + text;
      scriptRunner.errorReplied(error);
      reply.error(error);
      return;
    }
    LuaValues.field(lua, top, "err");
    StringBuilder text =
        new StringBuilder(
            LuaValues.isText(lua, -1) ? LuaValues.textUntilNul(lua, -1) : "ERR unknown error");
    if (LuaValues.field(lua, top, "source") != LuaApi.TYPE_NIL) {
      String source = LuaValues.textUntilNul(lua, -1);
      if (LuaValues.field(lua, top, "line") != LuaApi.TYPE_NIL) {
        text.append(" script: ").append(name);
        text.append(", on ").append(source);
        text.append(':').append(LuaValues.textUntilNul(lua, -1)).append('.');
      }
    }
    LuaValues.field(lua, top, "ignore_error_stats_update");
    if (!LuaApi.toBoolean(lua, -1)) {
      scriptRunner.errorReplied(text.toString());
    }
    reply.error(text.toString());
  }

  /** Pushes a range of command arguments as a Lua table. */
  static void pushArguments(long lua, Call call, int from, int count) {
    LuaApi.createTable(lua, count, 0);
    fill(lua, call, from, count);
  }

  /** Assigns a range of command arguments to a global variable. */
  static void assignArguments(long lua, GlobalArray global, Call call, int from, int count) {
    global.pushNew(count);
    fill(lua, call, from, count);
    LuaApi.setTop(lua, -2);
  }

  private static void fill(long lua, Call call, int from, int count) {
    for (int i = 0; i < count; i++) {
      LuaApi.pushLString(lua, call.address(from + i), call.length(from + i));
      LuaApi.rawSetAt(lua, -2, i + 1);
    }
  }

  /** Performs the slow one-time initialization of Lua on the calling thread. */
  public void loadLua() throws IOException {
    newState(() -> false, () -> "").close();
  }

  /** Creates a fresh Lua state. May be slow, and may be called from any thread. */
  LuaState newState(Interrupt interrupt, Supplier<String> stopText) throws IOException {
    LuaLibrary.load(directories.get());
    return new LuaState(MEMORY_BYTES_MAX, interrupt, stopText);
  }

  /** Parses and validates the numkeys argument. */
  static int keyCount(Call call, CommandError notANumber) {
    long keys = call.longArgument(2, notANumber);
    if (keys > call.argc() - 3) {
      throw new CommandError("ERR Number of keys can't be greater than number of args");
    }
    if (keys < 0) {
      throw new CommandError("ERR Number of keys can't be negative");
    }
    return (int) keys;
  }

  @Override
  public void close() {
    calls.close();
  }

  public Environment environment() {
    return environment;
  }
}
