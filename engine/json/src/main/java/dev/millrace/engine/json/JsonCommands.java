package dev.millrace.engine.json;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.command.RedisModuleName;
import dev.millrace.engine.json.document.Kind;
import dev.millrace.engine.json.text.Precision;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Declares the JSON commands. */
final class JsonCommands implements CommandGroup {
  private static final String GROUP = "json";

  /** The name and version by which clients recognize RedisJSON 8.8. */
  private static final RedisModuleName MODULE = new RedisModuleName("ReJSON", 80800, GROUP);

  private static final Argument KEY = Argument.key("key");
  private static final Argument PATH = Argument.of("path", "string");
  private static final Argument VALUE = Argument.of("value", "string");
  private static final Argument INDEX = Argument.of("index", "integer");
  private static final Argument START = Argument.of("start", "integer");
  private static final Argument STOP = Argument.of("stop", "integer");
  private static final Argument FORMAT =
      Argument.oneOf(
              "format",
              Argument.token("string", "STRING"),
              Argument.token("expand1", "EXPAND1"),
              Argument.token("expand", "EXPAND"))
          .after("FORMAT")
          .optional();

  private final Workspace work;
  private final Commit commit;

  JsonCommands(Workspace work) {
    this.work = work;
    this.commit = new Commit(work);
  }

  @Override
  public void declare(CommandTable table) {
    table.emulateModule(MODULE);
    declareReads(table);
    declareStoring(table);
    declareChanges(table);
  }

  private void declareReads(CommandTable table) {
    Retrieval retrieval = new Retrieval(work);
    Inspection inspection = new Inspection(work);
    table.addLater(
        read("json.get", -2, "Returns the values at paths as JSON.", retrieval::get)
            .arguments(
                KEY,
                layout("indent"),
                layout("newline"),
                layout("space"),
                FORMAT,
                PATH.optional().multiple()));
    table.addLater(
        named(
                "json.mget",
                -3,
                "Returns the values at a path from several documents.",
                retrieval::getMany)
            .flags(READONLY)
            .keys(1, -2, 1, "RO", "access")
            .arguments(KEY.multiple(), PATH));
    table.addLater(inspect("json.resp", "Returns the values at a path in RESP.", retrieval::resp));
    table.addLater(
        inspect("json.type", "Returns the types of the values at a path.", inspection::type));
    table.addLater(
        inspect(
            "json.strlen",
            "Returns the lengths of the strings at a path.",
            inspection.stringLength()));
    table.addLater(
        inspect(
            "json.arrlen",
            "Returns the lengths of the arrays at a path.",
            inspection.size(Kind.ARRAY)));
    table.addLater(
        inspect(
            "json.objlen",
            "Returns the sizes of the objects at a path.",
            inspection.size(Kind.OBJECT)));
    table.addLater(
        inspect("json.objkeys", "Returns the names in the objects at a path.", inspection.names()));
    table.addLater(
        read("json.arrindex", -4, "Finds a value in the arrays at a path.", inspection::indexOf)
            .arguments(
                KEY, PATH, VALUE, Argument.block("range", START, STOP.optional()).optional()));
    table.addLater(
        Command.named("json.debug")
            .group(GROUP)
            .since("1.0.0")
            .arity(-2)
            .summary("Groups the subcommands that inspect documents.")
            .complexity("Depends on the subcommand.")
            .subcommand(
                named(
                        "memory",
                        -3,
                        "Returns the sizes of the values at a path, in bytes.",
                        inspection::memory)
                    .flags(READONLY)
                    .keys(2, 2, 1, "RO")
                    .arguments(KEY, PATH.optional()))
            .subcommand(
                named(
                    "help",
                    2,
                    "Lists the subcommands.",
                    HelpText.of(
                        "JSON.DEBUG",
                        "MEMORY <key> [<path>]",
                        "    Returns the sizes of the values at the path, in bytes."))));
  }

  private static Argument layout(String name) {
    return Argument.of(name, "string").after(name.toUpperCase(Locale.ROOT)).optional();
  }

  private void declareStoring(CommandTable table) {
    Storing storing = new Storing(work, commit);
    Removal removal = new Removal(work, commit);
    Argument condition =
        Argument.oneOf("condition", Argument.token("nx", "NX"), Argument.token("xx", "XX"));
    Argument[] precisions =
        Arrays.stream(Precision.values())
            .map(each -> Argument.token(each.name().toLowerCase(Locale.ROOT), each.name()))
            .toArray(Argument[]::new);
    table.addLater(
        write("json.set", -4, "Sets the values at a path.", storing::set)
            .flags(DENYOOM)
            .arguments(
                KEY,
                PATH,
                VALUE,
                condition.optional(),
                Argument.oneOf("fpha", precisions).after("FPHA").optional()));
    table.addLater(
        named("json.mset", -4, "Sets values in several documents atomically.", storing::setMany)
            .since("2.6.0")
            .flags(WRITE, DENYOOM)
            .keys(1, -1, 3, "RW", "update")
            .arguments(Argument.block("triplet", KEY, PATH, VALUE).multiple()));
    table.addLater(
        write("json.merge", -4, "Merges a patch into the values at a path.", storing::merge)
            .since("2.6.0")
            .flags(DENYOOM)
            .arguments(KEY, PATH, VALUE));
    for (String name : List.of("json.del", "json.forget")) {
      table.addLater(
          write(name, -2, "Deletes the values at a path.", removal::delete)
              .arguments(KEY, PATH.optional()));
    }
    table.addLater(
        write(
                "json.clear",
                -2,
                "Empties the containers and zeroes the numbers at a path.",
                removal::clear)
            .since("2.0.0")
            .arguments(KEY, PATH.optional()));
  }

  private void declareChanges(CommandTable table) {
    ScalarChanges scalars = new ScalarChanges(work, commit);
    ArrayChanges arrays = new ArrayChanges(work, commit);
    table.addLater(
        arithmetic(
            "json.numincrby",
            "Adds to the numbers at a path.",
            scalars,
            ScalarChanges.Operation.ADD));
    table.addLater(
        arithmetic(
            "json.nummultby",
            "Multiplies the numbers at a path.",
            scalars,
            ScalarChanges.Operation.MULTIPLY));
    table.addLater(
        arithmetic(
            "json.numpowby",
            "Raises the numbers at a path to a power.",
            scalars,
            ScalarChanges.Operation.POWER));
    table.addLater(
        write("json.toggle", 3, "Negates the booleans at a path.", scalars.toggle())
            .since("2.0.0")
            .arguments(KEY, PATH));
    table.addLater(
        write("json.strappend", -3, "Appends to the strings at a path.", scalars.appendString())
            .flags(DENYOOM)
            .arguments(KEY, PATH.optional(), VALUE));
    table.addLater(
        write("json.arrappend", -4, "Appends values to the arrays at a path.", arrays.append())
            .flags(DENYOOM)
            .arguments(KEY, PATH, VALUE.multiple()));
    table.addLater(
        write("json.arrinsert", -5, "Inserts values into the arrays at a path.", arrays.insert())
            .flags(DENYOOM)
            .arguments(KEY, PATH, INDEX, VALUE.multiple()));
    table.addLater(
        write(
                "json.arrpop",
                -2,
                "Removes and returns an element of the arrays at a path.",
                arrays.pop())
            .arguments(
                KEY, FORMAT, Argument.block("path-index", PATH, INDEX.optional()).optional()));
    table.addLater(
        write("json.arrtrim", 5, "Trims the arrays at a path to a range.", arrays.trim())
            .arguments(KEY, PATH, START, STOP));
  }

  private Command.Builder arithmetic(
      String name, String summary, ScalarChanges scalars, ScalarChanges.Operation operation) {
    return write(name, 4, summary, scalars.arithmetic(operation, name))
        .arguments(KEY, PATH, Argument.of("value", "double"));
  }

  private Command.Builder inspect(String name, String summary, CommandHandler handler) {
    return read(name, -2, summary, handler).arguments(KEY, PATH.optional());
  }

  private Command.Builder read(String name, int arity, String summary, CommandHandler handler) {
    return named(name, arity, summary, handler).flags(READONLY).keys(1, 1, 1, "RO", "access");
  }

  private Command.Builder write(String name, int arity, String summary, CommandHandler handler) {
    return named(name, arity, summary, handler)
        .flags(WRITE)
        .keys(1, 1, 1, "RW", "access", "update");
  }

  private Command.Builder named(String name, int arity, String summary, CommandHandler handler) {
    return Command.named(name)
        .group(GROUP)
        .categories(GROUP)
        .since("1.0.0")
        .arity(arity)
        .summary(summary)
        .complexity("O(N) in the bytes that the path examines and the command reads or changes.")
        .handledBy(work.around(handler));
  }
}
