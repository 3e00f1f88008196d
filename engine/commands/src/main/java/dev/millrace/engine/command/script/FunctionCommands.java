package dev.millrace.engine.command.script;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.keyspace.RecentChanges;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.snapshot.FunctionsPayload;
import dev.millrace.engine.snapshot.PayloadFooter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * FCALL, FCALL_RO and FUNCTION.
 *
 * <p>Owned by: executor thread.
 */
public final class FunctionCommands implements CommandGroup {
  private static final byte[] SYNC = "sync".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ASYNC = "async".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] REPLACE = "replace".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] WITHCODE = "withcode".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LIBRARYNAME = "libraryname".getBytes(StandardCharsets.US_ASCII);

  private final ScriptEngine engine;
  private final Libraries libraries;
  private final BooleanSupplier compress;

  /**
   * Creates the commands.
   *
   * @param compress the setting {@code rdbcompression}
   */
  public FunctionCommands(ScriptEngine engine, Libraries libraries, BooleanSupplier compress) {
    this.engine = engine;
    this.libraries = libraries;
    this.compress = compress;
  }

  @Override
  public void declare(CommandTable table) {
    ScriptState lua = libraries.state();
    table.add(
        ScriptDeclarations.runner("fcall", "7.0.0", "function", false, true, "Calls a function.")
            .preparedBy(lua)
            .flagsResolvedBy(libraries::kind)
            .handledBy(reading(lua.guarded(call -> libraries.call(call, false)))));
    table.add(
        ScriptDeclarations.runner(
                "fcall_ro",
                "7.0.0",
                "function",
                true,
                true,
                "Calls a function that is declared not to write.")
            .preparedBy(lua)
            .flagsResolvedBy(libraries::kind)
            .handledBy(reading(lua.guarded(call -> libraries.call(call, true)))));
    table.add(
        ScriptDeclarations.function()
            .subcommand(ScriptDeclarations.help("7.0.0").handledBy(help()))
            .subcommand(
                ScriptDeclarations.functionRestore()
                    .preparedBy(lua)
                    .handledBy(lua.guarded(this::restore)))
            .subcommand(
                ScriptDeclarations.functionLoad()
                    .preparedBy(lua)
                    .handledBy(lua.guarded(this::load)))
            .subcommand(ScriptDeclarations.functionDump().handledBy(reading(this::dump)))
            .subcommand(ScriptDeclarations.functionDelete().handledBy(this::delete))
            .subcommand(ScriptDeclarations.functionFlush().handledBy(this::flush))
            .subcommand(ScriptDeclarations.functionList().handledBy(reading(this::list)))
            .subcommand(ScriptDeclarations.functionStats().handledBy(this::stats))
            .subcommand(
                ScriptDeclarations.functionKill()
                    .handledBy(call -> {
                      engine.kill(true);
                      call.reply().ok();
                    })));
  }

  private static CommandHandler reading(CommandHandler handler) {
    return call -> {
      call.keyspace().recentChanges().read(RecentChanges.LIBRARIES);
      handler.run(call);
    };
  }

  private static void changed(Call call) {
    call.keyspace().recentChanges().changed(RecentChanges.LIBRARIES);
    call.changed();
  }

  private static CommandHandler help() {
    return HelpText.of(
        "FUNCTION",
        "LOAD [REPLACE] <FUNCTION CODE>",
        "    Adds the library that the code's first line names. REPLACE overwrites one of",
        "    that name.",
        "DELETE <LIBRARY NAME>",
        "    Removes a library with its functions.",
        "LIST [LIBRARYNAME PATTERN] [WITHCODE]",
        "    Each library with its engine and functions. LIBRARYNAME filters by a glob",
        "    pattern, and WITHCODE adds the source.",
        "STATS",
        "    The function that is running, if any, and counts of libraries and functions.",
        "KILL",
        "    Aborts the running function, unless it has written.",
        "FLUSH [ASYNC|SYNC]",
        "    Removes every library.",
        "DUMP",
        "    Serializes every library for FUNCTION RESTORE.",
        "RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
        "    Loads the result of FUNCTION DUMP. If a library exists already, APPEND (the",
        "    default) fails and REPLACE overwrites it. FLUSH first removes every library.");
  }

  private static CommandError usage(String subcommand) {
    return new CommandError(
        "ERR unknown subcommand or wrong number of arguments for '"
            + subcommand
            + "'. Try FUNCTION HELP.");
  }

  private void load(Call call) {
    boolean replace = false;
    int source = call.argc() - 1;
    for (int i = 2; i < source; i++) {
      if (!call.is(i, REPLACE)) {
        throw new CommandError("ERR Unknown option given: " + call.text(i));
      }
      replace = true;
    }
    Libraries.Origin origin = Libraries.Origin.of(call);
    // The server that accepted the library may have had a larger heap.
    byte[] code =
        origin == Libraries.Origin.CLIENT
            ? call.request().bytes(source)
            : Memory.bytes(call.address(source), call.length(source));
    String name = libraries.load(code, replace, origin);
    changed(call);
    call.reply().bulk(name);
  }

  private void delete(Call call) {
    libraries.delete(call.text(2));
    changed(call);
    call.reply().ok();
  }

  private void flush(Call call) {
    if (call.argc() > 3) {
      throw usage(call.text(1));
    }
    if (call.argc() == 3 && !call.is(2, SYNC) && !call.is(2, ASYNC)) {
      throw new CommandError("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    }
    libraries.flush();
    changed(call);
    call.reply().ok();
  }

  private void dump(Call call) {
    FunctionsPayload.encode(libraries.sources(), compress.getAsBoolean(), call.reply()::bulk);
  }

  private void restore(Call call) {
    if (call.argc() > 4) {
      throw usage(call.text(1));
    }
    Libraries.Policy policy = Libraries.Policy.APPEND;
    if (call.argc() == 4) {
      policy =
          switch (call.keyword(3)) {
            case "flush" -> Libraries.Policy.FLUSH;
            case "append" -> Libraries.Policy.APPEND;
            case "replace" -> Libraries.Policy.REPLACE;
            default ->
                throw new CommandError(
                    "ERR Wrong restore policy given, value should be either FLUSH, APPEND or"
                        + " REPLACE.");
          };
    }
    List<byte[]> sources;
    try {
      sources =
          FunctionsPayload.decode(call.address(2), call.length(2), call.acceptsLaterOptions());
    } catch (FunctionsPayload.BadPayloadException bad) {
      throw new CommandError("ERR " + bad.text());
    }
    libraries.restore(sources, policy, Libraries.Origin.of(call));
    changed(call);
    call.reply().ok();
    if (!PayloadFooter.suitsRedis70(call.address(2), call.length(2))) {
      FunctionsPayload.encode(sources, true, (address, bytes) -> propagate(call, address, bytes));
    }
  }

  /** Propagates FUNCTION RESTORE with another payload. */
  private static void propagate(Call call, long payload, long bytes) {
    Effects effect = call.effect(call.argc());
    for (int i = 0; i < call.argc(); i++) {
      effect.argument(
          i == 2 ? payload : call.address(i), i == 2 ? Math.toIntExact(bytes) : call.length(i));
    }
  }

  private void list(Call call) {
    int pattern = 0;
    boolean withCode = false;
    for (int i = 2; i < call.argc(); i++) {
      if (!withCode && call.is(i, WITHCODE)) {
        withCode = true;
      } else if (pattern == 0 && call.is(i, LIBRARYNAME)) {
        i++;
        if (i == call.argc()) {
          throw new CommandError("ERR library name argument was not given");
        }
        pattern = i;
      } else {
        throw new CommandError("ERR Unknown argument " + call.text(i));
      }
    }
    List<Library> shown = new ArrayList<>();
    for (Library library : libraries.all()) {
      byte[] name = library.name.getBytes(StandardCharsets.US_ASCII);
      if (pattern == 0
          || GlobPattern.matchesIgnoringCase(call.address(pattern), call.length(pattern), name)) {
        shown.add(library);
      }
    }
    call.reply().array(shown.size());
    for (Library library : shown) {
      describe(call.reply(), library, withCode);
    }
  }

  private static void describe(ReplyWriter reply, Library library, boolean withCode) {
    reply.map(withCode ? 4 : 3);
    reply.bulk("library_name");
    reply.bulk(library.name);
    reply.bulk("engine");
    reply.bulk("LUA");
    reply.bulk("functions");
    reply.array(library.functions.size());
    for (Library.Function function : library.functions.values()) {
      reply.map(3);
      reply.bulk("name");
      reply.bulk(function.name());
      reply.bulk("description");
      String description = function.description();
      if (description == null) {
        reply.nullBulk();
      } else {
        reply.bulk(description);
      }
      reply.bulk("flags");
      reply.set(function.flags().size());
      function.flags().forEach(flag -> reply.simple(flag.word()));
    }
    if (withCode) {
      reply.bulk("library_code");
      reply.bulk(library.source);
    }
  }

  private void stats(Call call) {
    ScriptRun run = engine.running();
    if (run != null && !run.isFunction) {
      throw new CommandError(run.busyText());
    }
    ReplyWriter reply = call.reply();
    reply.map(2);
    reply.bulk("running_script");
    if (run == null) {
      reply.nullBulk();
    } else {
      describe(reply, run);
    }
    reply.bulk("engines");
    reply.map(1);
    reply.bulk("LUA");
    reply.map(2);
    reply.bulk("libraries_count");
    reply.integer(libraries.libraryCount());
    reply.bulk("functions_count");
    reply.integer(libraries.functionCount());
  }

  private static void describe(ReplyWriter reply, ScriptRun run) {
    reply.map(3);
    reply.bulk("name");
    reply.bulk(run.name);
    reply.bulk("command");
    Request request = run.request;
    reply.array(request.argc());
    for (int i = 0; i < request.argc(); i++) {
      reply.bulk(request.address(i), request.length(i));
    }
    reply.bulk("duration_ms");
    reply.integer(run.millis());
  }
}
