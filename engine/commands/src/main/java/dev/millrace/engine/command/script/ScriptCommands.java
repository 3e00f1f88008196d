package dev.millrace.engine.command.script;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import java.nio.charset.StandardCharsets;

/**
 * EVAL, EVALSHA, their read-only forms, and SCRIPT.
 *
 * <p>Owned by: executor thread.
 */
public final class ScriptCommands implements CommandGroup {
  private static final byte[] SYNC = "sync".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ASYNC = "async".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] NO = "no".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] YES = "yes".getBytes(StandardCharsets.US_ASCII);

  private final ScriptEngine engine;
  private final Scripts scripts;

  public ScriptCommands(ScriptEngine engine, Scripts scripts) {
    this.engine = engine;
    this.scripts = scripts;
  }

  @Override
  public void declare(CommandTable table) {
    ScriptState lua = scripts.state();
    table.add(
        ScriptDeclarations.runner("eval", "2.6.0", "script", false, true, "Runs a Lua script.")
            .preparedBy(lua)
            .flagsResolvedBy(scripts::kind)
            .handledBy(lua.guarded(call -> scripts.eval(call, false))));
    table.add(
        ScriptDeclarations.runner(
                "evalsha", "2.6.0", "sha1", false, false, "Runs a cached Lua script.")
            .preparedBy(lua)
            .flagsResolvedBy(scripts::kindOfSha)
            .handledBy(lua.guarded(call -> scripts.evalSha(call, false))));
    table.add(
        ScriptDeclarations.runner(
                "eval_ro", "7.0.0", "script", true, true, "Runs a read-only Lua script.")
            .preparedBy(lua)
            .flagsResolvedBy(scripts::kind)
            .handledBy(lua.guarded(call -> scripts.eval(call, true))));
    table.add(
        ScriptDeclarations.runner(
                "evalsha_ro", "7.0.0", "sha1", true, false, "Runs a cached read-only Lua script.")
            .preparedBy(lua)
            .flagsResolvedBy(scripts::kindOfSha)
            .handledBy(lua.guarded(call -> scripts.evalSha(call, true))));
    Command.Builder script =
        ScriptDeclarations.script()
            .subcommand(ScriptDeclarations.scriptFlush().handledBy(this::flush))
            .subcommand(
                ScriptDeclarations.scriptKill()
                    .handledBy(call -> {
                      engine.kill(false);
                      call.reply().ok();
                    }))
            .subcommand(ScriptDeclarations.scriptDebug().handledBy(ScriptCommands::debug))
            .subcommand(ScriptDeclarations.scriptExists().handledBy(this::exists))
            .subcommand(ScriptDeclarations.help("5.0.0").handledBy(help()))
            .subcommand(
                ScriptDeclarations.scriptLoad()
                    .preparedBy(lua)
                    .handledBy(lua.guarded(call -> call.reply().bulk(scripts.load(call)))));
    if (!table.version().isRedis70()) {
      script.subcommand(ScriptDeclarations.scriptShow().handledBy(scripts::show));
    }
    table.add(script);
  }

  private static CommandHandler help() {
    return HelpText.of(
        "SCRIPT",
        "DEBUG (YES|SYNC|NO)",
        "    Accepts only NO, because Millrace has no Lua debugger.",
        "EXISTS <sha1> [<sha1> ...]",
        "    For each digest, 1 if its script is cached, and otherwise 0.",
        "FLUSH [ASYNC|SYNC]",
        "    Forgets every cached script.",
        "KILL",
        "    Aborts the running script, unless it has written.",
        "LOAD <script>",
        "    Compiles and caches a script, and replies with its digest for EVALSHA.");
  }

  private void exists(Call call) {
    call.reply().array(call.argc() - 2L);
    for (int i = 2; i < call.argc(); i++) {
      call.reply().integer(scripts.exists(call, i) ? 1 : 0);
    }
  }

  private void flush(Call call) {
    boolean known = call.argc() == 2;
    if (call.argc() == 3) {
      known = call.is(2, SYNC) || call.is(2, ASYNC);
    }
    if (!known) {
      throw new CommandError("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    scripts.flush();
    call.reply().ok();
  }

  /**
   * Implements SCRIPT DEBUG. Millrace has no Lua debugger, so YES and SYNC return an error.
   *
   * <p>{@code redis-cli --ldb} ignores that error and sends its script anyway, expecting a dry run.
   * The server therefore rejects all scripts on the connection until it receives SCRIPT DEBUG NO.
   */
  private static void debug(Call call) {
    boolean on = call.is(2, YES) || call.is(2, SYNC);
    if (!on && !call.is(2, NO)) {
      throw new CommandError("ERR Use SCRIPT DEBUG YES/SYNC/NO");
    }
    call.client().options().debugsScripts(on);
    if (on) {
      throw new CommandError(Scripts.NO_DEBUGGER);
    }
    call.reply().ok();
  }
}
