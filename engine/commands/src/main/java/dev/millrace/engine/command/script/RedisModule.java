package dev.millrace.engine.command.script;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaError;
import dev.millrace.engine.script.LuaFunction;
import dev.millrace.engine.script.LuaModule;
import dev.millrace.engine.script.LuaState;
import dev.millrace.engine.script.LuaValues;
import dev.millrace.engine.script.RandomNumbers;
import dev.millrace.engine.script.Sandbox;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The table {@code redis} that scripts see.
 *
 * <p>Owned by: executor thread.
 */
final class RedisModule {
  private static final Logger LOG = LoggerFactory.getLogger("script");

  /** Valkey's name for the Lua table {@code redis}. */
  static final String VALKEY_NAME = "server";

  private static final int LOG_WARNING = 3;
  private static final int LOG_CHARS_MAX = 1 << 20;
  private static final int REPLICATE_ALL = 3;

  private final Environment environment;
  private final LuaState state;
  private final ScriptCalls calls;

  RedisModule(Environment environment, LuaState state, ScriptCalls calls) {
    this.environment = environment;
    this.state = state;
    this.calls = calls;
  }

  /** Creates a Lua sandbox that exposes the given module to scripts as a global table. */
  Sandbox sandbox(RandomNumbers random, LuaModule redis) {
    return new Sandbox(
        state,
        random,
        globals(redis),
        calls.version().isRedis70() ? Sandbox.Dialect.REDIS_7_0 : Sandbox.Dialect.LATER);
  }

  /**
   * The sandbox's global tables: {@code redis}, plus {@code os} unless {@code redis-version} is
   * 7.0.
   */
  private List<LuaModule> globals(LuaModule redis) {
    if (calls.version().isRedis70()) {
      return List.of(redis);
    }
    long sinceNanos = environment.nanoTime();
    LuaFunction clock =
        lua -> {
          LuaApi.pushNumber(lua, (environment.nanoTime() - sinceNanos) / 1e9);
          return 1;
        };
    return List.of(
        redis.alsoNamed(VALKEY_NAME).text("SERVER_NAME", "redis"),
        new LuaModule("os").function("clock", clock));
  }

  /** The API available to EVAL scripts. */
  LuaModule forScripts() {
    return forFunctions()
        .function("breakpoint", RedisModule::no)
        .function("debug", lua -> 0)
        .function("replicate_commands", RedisModule::yes);
  }

  /** The API available to library functions. */
  LuaModule forFunctions() {
    return common()
        .function("call", lua -> calls.call(state, lua))
        .function("pcall", lua -> calls.protectedCall(state, lua))
        .function("setresp", this::setProtocol)
        .function("set_repl", this::setReplication)
        .function("sha1hex", RedisModule::sha1)
        .function("error_reply", RedisModule::errorReply)
        .function("status_reply", lua -> reply(lua, "ok"))
        .function("acl_check_cmd", calls::mayRun)
        .number("REPL_NONE", 0)
        .number("REPL_AOF", 1)
        .number("REPL_SLAVE", 2)
        .number("REPL_REPLICA", 2)
        .number("REPL_ALL", REPLICATE_ALL);
  }

  /** The API available to a library while it is being loaded. */
  LuaModule forLoading(LuaFunction register) {
    return common().function("register_function", register);
  }

  private LuaModule common() {
    return new LuaModule("redis")
        .function("log", this::log)
        .number("LOG_DEBUG", 0)
        .number("LOG_VERBOSE", 1)
        .number("LOG_NOTICE", 2)
        .number("LOG_WARNING", LOG_WARNING)
        .text("REDIS_VERSION", calls.version().text())
        .number("REDIS_VERSION_NUM", calls.version().number());
  }

  private static int yes(long lua) {
    LuaApi.pushBoolean(lua, 1);
    return 1;
  }

  private static int no(long lua) {
    LuaApi.pushBoolean(lua, 0);
    return 1;
  }

  private int setProtocol(long lua) {
    if (LuaApi.top(lua) != 1) {
      throw LuaError.table("ERR redis.setresp() requires one argument.");
    }
    double version = LuaApi.toNumber(lua, 1);
    if ((int) version != 2 && (int) version != 3) {
      throw LuaError.table("ERR RESP version must be 2 or 3.");
    }
    calls.protocol((int) version);
    return 0;
  }

  private int setReplication(long lua) {
    if (LuaApi.top(lua) != 1) {
      throw LuaError.table("ERR redis.set_repl() requires two arguments.");
    }
    long flags = LuaValues.toLong(LuaApi.toNumber(lua, 1));
    if ((flags & ~REPLICATE_ALL) != 0) {
      throw LuaError.table(
          "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    }
    // Unlike Redis, Millrace cannot write to only the AOF or only the replicas, because both get
    // the same bytes (law L1). REPL_AOF and REPL_REPLICA therefore act like REPL_ALL.
    calls.propagates(flags != 0);
    return 0;
  }

  private static int sha1(long lua) {
    if (LuaApi.top(lua) != 1) {
      throw LuaError.table("ERR wrong number of arguments");
    }
    LuaValues.push(lua, sha1(LuaValues.view(lua, 1)));
    return 1;
  }

  /** The SHA-1 of some bytes, in lower-case hexadecimal digits. */
  static String sha1(ByteBuffer bytes) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-1");
      digest.update(bytes);
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static int reply(long lua, String field) {
    if (LuaApi.top(lua) != 1 || LuaApi.type(lua, 1) != LuaApi.TYPE_STRING) {
      LuaValues.pushError(lua, "ERR wrong number or type of arguments", false);
      return 1;
    }
    LuaApi.createTable(lua, 0, 1);
    LuaApi.pushValue(lua, 1);
    LuaValues.setField(lua, 2, field);
    return 1;
  }

  /**
   * Implements {@code redis.error_reply}. A leading dash is stripped from the message. The first
   * word is the error code; a message without a space gets the code ERR.
   */
  private static int errorReply(long lua) {
    if (LuaApi.top(lua) != 1 || LuaApi.type(lua, 1) != LuaApi.TYPE_STRING) {
      LuaValues.pushError(lua, "ERR wrong number or type of arguments", false);
      return 1;
    }
    String text = LuaValues.text(lua, 1);
    String own = text.startsWith("-") ? text.substring(1) : text;
    boolean coded = own.indexOf(' ') >= 0;
    LuaValues.pushError(lua, coded ? own : "ERR " + own, false);
    return 1;
  }

  private int log(long lua) {
    int count = LuaApi.top(lua);
    if (count < 2) {
      throw LuaError.table("ERR redis.log() requires two arguments or more.");
    }
    if (!LuaApi.isNumber(lua, 1)) {
      throw LuaError.table("ERR First argument must be a number (log level).");
    }
    long level = LuaValues.toLong(LuaApi.toNumber(lua, 1));
    if (level < 0 || level > LOG_WARNING) {
      throw LuaError.table(
          calls.version().isRedis70() ? "ERR Invalid debug level." : "ERR Invalid log level.");
    }
    StringBuilder text = new StringBuilder();
    for (int i = 2; i <= count && text.length() < LOG_CHARS_MAX; i++) {
      if (LuaValues.isText(lua, i)) {
        text.append(i > 2 ? " " : "");
        text.append(LuaValues.prefix(lua, i, LOG_CHARS_MAX - text.length()));
      }
    }
    switch ((int) level) {
      case 0 -> LOG.debug("{}", text);
      case LOG_WARNING -> LOG.warn("{}", text);
      default -> LOG.info("{}", text);
    }
    return 0;
  }
}
