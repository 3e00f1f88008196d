package dev.millrace.engine.command.script;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.DoubleText;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaError;
import dev.millrace.engine.script.LuaState;
import dev.millrace.engine.script.LuaValues;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code redis.call} and related functions: builds a request from the Lua arguments,
 * checks that it is allowed, runs it on a dedicated script client, and converts the reply to a Lua
 * value.
 *
 * <p>Owned by: executor thread.
 */
final class ScriptCalls implements AutoCloseable {
  private static final String NO_ARGUMENTS =
      "ERR Please specify at least one argument for this redis lib call";
  private static final String WRONG_ARGUMENTS =
      "ERR Lua redis lib command arguments must be strings or integers";
  private static final String UNKNOWN = "ERR Unknown Redis command called from script";
  private static final String WRONG_COUNT =
      "ERR Wrong number of args calling Redis command from script";
  private static final String NOT_ALLOWED = "ERR This Redis command is not allowed from script";
  private static final String READ_ONLY =
      "ERR Write commands are not allowed from read-only scripts.";
  private static final String ANOTHER_SLOT =
      "ERR Script attempted to access keys that do not hash to the same slot";
  private static final String STALE = "ERR Can not execute the command on a stale replica";
  private static final byte[] EMPTY = {};
  private static final byte[] BLOCK = "block".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] GROUP = "group".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] STREAMS = "streams".getBytes(StandardCharsets.US_ASCII);
  private static final int CALLS_PER_INTERRUPT_CHECK = 256;
  private static final int BUFFER_BYTES = 16 * 1024;

  private final CommandLookup commands;
  private final Client client;
  private final RequestBuffer arguments = new RequestBuffer(BUFFER_BYTES);
  private final Request request = new Request();
  private final LuaReplies replies = new LuaReplies();

  /** Scratch space for a number's digits. */
  private final Region scratch = new Region(Decimal.MAX_LENGTH);

  private final RedisVersion version;
  private int callsMade;
  private boolean unrestricted;
  private @Nullable ScriptRunner runner;
  private @Nullable ScriptRun run;

  ScriptCalls(CommandLookup commands, ReplyPool pool, RedisVersion version) {
    this.version = version;
    this.commands = commands;
    this.client = new Client(0, null, new ReplyWriter(pool, new DroppedReplies()), 0);
    client.authenticate(true);
  }

  /** The client that runs a script's commands. */
  Client client() {
    return client;
  }

  /** The version that the server reports. */
  RedisVersion version() {
    return version;
  }

  /** Starts a script with its caller's database and ACL user. */
  void begin(ScriptRun script, ScriptRunner commandRunner) {
    run = script;
    runner = commandRunner;
    client.select(script.caller.database());
    client.user(script.caller.user());
    client.options().writeTimes(script.caller.options().writeTimes());
    client.reply().protocol(2);
  }

  /** Ends the current script. */
  void end() {
    run = null;
  }

  /**
   * Allows scripts to run non-blocking server and connection commands despite their NOSCRIPT flag.
   * For tests.
   */
  void unrestricted(boolean value) {
    unrestricted = value;
  }

  /** The running script, or null. */
  @Nullable ScriptRun run() {
    return run;
  }

  private ScriptRun current() {
    ScriptRun script = run;
    if (script == null) {
      throw LuaError.table("ERR redis.call/pcall can only be called inside a script invocation");
    }
    return script;
  }

  /** Implements {@code redis.setresp}. */
  void protocol(int version) {
    current().protocol = version;
    client.reply().protocol(version);
  }

  /** Implements {@code redis.set_repl}. */
  void propagates(boolean value) {
    current().propagates = value;
  }

  /** Implements {@code redis.call}, which raises a Lua error if the command fails. */
  int call(LuaState state, long lua) {
    if (!invoke(state, lua)) {
      throw LuaError.replied(errorText(lua));
    }
    return 1;
  }

  /** Implements {@code redis.pcall}, which returns errors as Lua values. */
  int protectedCall(LuaState state, long lua) {
    try {
      invoke(state, lua);
    } catch (LuaError error) {
      LuaApi.checkStack(lua, 8);
      LuaValues.pushError(lua, error.text(), error.isReplied());
    }
    return 1;
  }

  private static String errorText(long lua) {
    LuaValues.field(lua, LuaApi.top(lua), "err");
    return LuaValues.text(lua, -1);
  }

  /** Runs a command and pushes its reply; returns false if the reply is an error. */
  private boolean invoke(LuaState state, long lua) {
    state.requireNoFailure();
    ScriptRun script = current();
    takeArguments(lua);
    arguments.endGenerated(commands);
    arguments.select(0, request);
    Command command = command();
    checkAllowed(command, script);
    ReplyWriter reply = client.reply();
    assert reply.bytesPending() == 0;
    try {
      Objects.requireNonNull(runner)
          .run(client, request, command, script.nowMillis, script.propagates);
    } catch (RuntimeException | Error e) {
      reply.truncate(0);
      // Wrap it, or a command that overflows the stack halfway would pass for an error of the
      // script.
      throw new IllegalStateException(command.fullName() + " failed", e);
    }
    callsMade++;
    if (callsMade % CALLS_PER_INTERRUPT_CHECK == 0) {
      state.pollInterrupt(lua);
    }
    ReplyBuffer first = Objects.requireNonNull(reply.take(), "a command without a reply");
    if (!state.hasRoom(first.chainBytes())) {
      first.discardChain();
      throw LuaError.NO_MEMORY;
    }
    return replies.push(lua, first, reply.protocol());
  }

  private void takeArguments(long lua) {
    int count = LuaApi.top(lua);
    if (count == 0) {
      throw LuaError.table(NO_ARGUMENTS);
    }
    arguments.clear();
    for (int i = 1; i <= count; i++) {
      int type = LuaApi.type(lua, i);
      if (type == LuaApi.TYPE_STRING) {
        long address = LuaApi.toText(lua, i);
        int bytes = (int) LuaApi.objectLength(lua, i);
        if (bytes == 0) {
          arguments.argument(EMPTY);
          continue;
        }
        Memory.adopt(address, bytes);
        arguments.argument(address, bytes);
        Memory.disown(address);
      } else if (type == LuaApi.TYPE_NUMBER) {
        takeNumber(LuaApi.toNumber(lua, i));
      } else {
        throw LuaError.table(WRONG_ARGUMENTS);
      }
    }
    // Clear the stack: it is limited to 8000 values, so the arguments could leave no room for the
    // reply.
    LuaApi.setTop(lua, 0);
  }

  private void takeNumber(double value) {
    // Only Redis 7.0 keeps the sign of zero.
    boolean keepsSign = value == 0 && 1 / value < 0 && version.isRedis70();
    if (value == Math.rint(value) && Math.abs(value) < 1e17 && !keepsSign) {
      arguments.argument(scratch.address(), Decimal.format((long) value, scratch.address()));
    } else {
      arguments.argument(digits(value));
    }
  }

  private byte[] digits(double value) {
    String text;
    if (Double.isNaN(value)) {
      text = Double.doubleToRawLongBits(value) < 0 ? "-nan" : "nan";
    } else if (Double.isInfinite(value)) {
      text = value > 0 ? "inf" : "-inf";
    } else {
      text = version.isRedis70() ? DoubleText.percent17g(value) : DoubleText.shortest(value);
    }
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private Command command() {
    Command command = (Command) request.command();
    if (command != null && command.isContainer() && request.argc() > 1) {
      command = command.subcommand(request);
    }
    if (command == null) {
      throw refused(UNKNOWN);
    }
    return command;
  }

  private void checkAllowed(Command command, ScriptRun script) {
    if (!command.accepts(request.argc()) || command.handler() == null) {
      throw refused(command, WRONG_COUNT);
    }

    if (command.has(CommandFlag.NOSCRIPT) && !(unrestricted && isNonBlockingAdmin(command))) {
      throw refused(command, NOT_ALLOWED);
    }
    Route route = script.wrote ? Route.SCRIPT_AFTER_WRITE : Route.SCRIPT;
    Refusal refusal = Objects.requireNonNull(runner).check(route, script.caller, request, command);
    // As in Redis, a violation of the script's own flags is reported before the server's state.
    if (refusal != null && refusal.check() != Refusal.Check.STATE) {
      throw refused(command, refusal.text());
    }
    requireSlot(command, script);
    // Since Redis 7.2 a blocking command replies at once in a script, as in a transaction.
    if (version.isRedis70() && isBlockingXread(command)) {
      throw refused(
          "ERR " + request.text(0) + " command is not allowed with BLOCK option from scripts");
    }
    boolean mayWrite = command.isWrite() || command.has(CommandFlag.MAY_REPLICATE);
    if (mayWrite && script.readOnly) {
      throw refused(command, READ_ONLY);
    }
    if (mayWrite && script.killText != null) {
      // The script was killed but caught the error with pcall. A killed script will not complete,
      // so it must not write.
      throw refused(command, script.killText);
    }
    if (refusal != null && !(script.allowOom && refusal.text().startsWith("OOM "))) {
      throw refused(command, refusal.text().startsWith("MASTERDOWN ") ? STALE : refusal.text());
    }
    script.wrote |= command.isWrite();
  }

  /** Requires all keys to be in one hash slot, unless the script allows cross-slot keys. */
  private void requireSlot(Command command, ScriptRun script) {
    if (script.allowCrossSlot) {
      return;
    }
    int slot = Objects.requireNonNull(runner).slot(script.caller, request, command);
    if (slot >= 0 && script.slot >= 0 && slot != script.slot) {
      throw refused(command, ANOTHER_SLOT);
    }
    script.slot = Math.max(slot, script.slot);
  }

  /**
   * Whether the command belongs to the "server" or "connection" group and cannot block. Called for
   * commands that have the NOSCRIPT flag.
   */
  private static boolean isNonBlockingAdmin(Command command) {
    return switch (command.group()) {
      case "connection", "server" -> !command.has(CommandFlag.BLOCKING);
      default -> false;
    };
  }

  /** Whether the request is XREAD or XREADGROUP with BLOCK. */
  private boolean isBlockingXread(Command command) {
    if (!command.has(CommandFlag.BLOCKING) || !command.name().startsWith("xread")) {
      return false;
    }
    for (int i = 1; i < request.argc() && !request.is(i, STREAMS); i++) {
      if (request.is(i, GROUP)) {
        i += 2;
      } else if (request.is(i, BLOCK)) {
        return true;
      }
    }
    return false;
  }

  private LuaError refused(Command command, String text) {
    command.statistics().rejected();
    return refused(text);
  }

  private LuaError refused(String text) {
    Objects.requireNonNull(runner).errorReplied(text);
    return LuaError.replied(text);
  }

  /** Implements {@code redis.acl_check_cmd}. */
  int mayRun(long lua) {
    takeArguments(lua);
    arguments.endGenerated(commands);
    arguments.select(0, request);
    Command command = (Command) request.command();
    if (command == null) {
      throw LuaError.table("ERR Invalid command passed to redis.acl_check_cmd()");
    }

    if (!version.isRedis70() && !command.resolveSubcommand(request).accepts(request.argc())) {
      throw LuaError.table("ERR Wrong number of args for redis.acl_check_cmd()");
    }
    boolean allowed =
        Objects.requireNonNull(runner)
            .mayRun(current().caller, request, command.resolveSubcommand(request));
    LuaApi.pushBoolean(lua, allowed ? 1 : 0);
    return 1;
  }

  @Override
  public void close() {
    client.transaction().close();
    client.reply().flush(null, false);
    arguments.close();
    scratch.close();
  }
}
