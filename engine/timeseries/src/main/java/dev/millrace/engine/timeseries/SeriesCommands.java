package dev.millrace.engine.timeseries;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.RedisModuleName;
import dev.millrace.engine.plugin.DatasetContext;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.SeriesType;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Declares the TS commands. */
final class SeriesCommands implements CommandGroup {
  private static final String GROUP = "timeseries";
  static final RedisModuleName MODULE = new RedisModuleName(GROUP, 80800, GROUP);

  private static final String PER_SAMPLE =
      "O(R) for R rules; a late sample also costs its chunk and its buckets.";
  private static final String PER_RANGE =
      "O(N) in the samples of the chunks that the range touches.";
  private static final String PER_MATCH =
      "O(N log N) in the series of the most selective filter expression.";

  private static final Argument KEY = Argument.key("key");
  private static final Argument VALUE = Argument.of("value", "double");
  private static final Argument TIME = integer("timestamp");
  private static final Argument FROM = integer("from");
  private static final Argument TO = integer("to");
  private static final Argument LATEST = flag("latest").optional();
  private static final Argument EXPRESSIONS = Argument.of("expression", "string").multiple();
  private static final Argument LABEL = Argument.of("label", "string");
  private static final Argument SHOWN =
      Argument.oneOf("labels", flag("withlabels"), LABEL.after("SELECTED_LABELS").multiple())
          .optional();
  private static final Argument POLICY =
      choice("policy", Stream.of("block", "first", "last", "min", "max", "sum"));
  private static final Argument AGGREGATOR =
      choice("aggregator", Aggregator.ALL.stream().map(each -> each.word));

  private static final List<Argument> OPTIONS =
      List.of(
          option(integer("retention")),
          option(choice("encoding", Stream.of("compressed", "uncompressed"))),
          option(integer("chunk_size")),
          POLICY.after("DUPLICATE_POLICY").optional(),
          option(
              Argument.block(
                  "ignore", integer("time-difference"), Argument.of("value-difference", "double"))),
          option(Argument.block("labels", LABEL, Argument.of("value", "string")).multiple()));

  private static final List<Argument> RANGE =
      List.of(
          FROM,
          TO,
          LATEST,
          option(integer("filter_by_ts").multiple()),
          option(
              Argument.block(
                  "filter_by_value", Argument.of("min", "double"), Argument.of("max", "double"))),
          option(integer("count")),
          Argument.block(
                  "aggregation",
                  option(integer("align")),
                  AGGREGATOR.after("AGGREGATION"),
                  integer("duration"),
                  option(choice("buckettimestamp", Stream.of("start", "mid", "end"))),
                  flag("empty").optional())
              .optional());

  private final Definitions definitions;
  private final SampleWrites writes;
  private final SeriesReads reads;
  private final SeriesInfo info;
  private final LabelQueries queries;

  SeriesCommands(DatasetContext dataset, SeriesSettings settings) {
    SeriesType type = dataset.types().module(SeriesType.class);
    definitions = new Definitions(type, settings, dataset.scratch());
    writes = new SampleWrites(type, settings, definitions);
    reads = new SeriesReads(type, settings);
    info = new SeriesInfo(type);
    queries = new LabelQueries(type, settings, reads, dataset.scratch());
  }

  long estimatedTimes() {
    return writes.estimatedTimes();
  }

  @Override
  public void declare(CommandTable table) {
    table.emulateModule(MODULE);
    declareDefinitions(table);
    declareWrites(table);
    declareReads(table);
    declareRanges(table, "range", "oldest", Direction.FORWARD);
    declareRanges(table, "revrange", "newest", Direction.REVERSE);
  }

  private void declareDefinitions(CommandTable table) {
    Argument source = Argument.key("source", 0);
    Argument destination = Argument.key("destination", 1);
    table.addLater(
        named("create", -2, "Creates a time series.", "O(1)", definitions::create)
            .categories("fast")
            .flags(WRITE, DENYOOM)
            .keys(1, 1, 1, "RW", "insert")
            .arguments(join(List.of(KEY), OPTIONS)));
    table.addLater(
        named(
                "alter",
                -2,
                "Changes the options or labels of a time series.",
                "O(1)",
                definitions::alter)
            .flags(WRITE, DENYOOM)
            .keys(1, 1, 1, "RW", "update")
            .arguments(join(List.of(KEY), OPTIONS)));
    table.addLater(
        named("createrule", -5, "Creates a compaction rule.", "O(1)", definitions::createRule)
            .flags(WRITE)
            .keys(1, 1, 1, "RW", "access", "update")
            .keys(2, 2, 1, "RW", "update")
            .arguments(
                source,
                destination,
                AGGREGATOR.after("AGGREGATION"),
                integer("duration"),
                integer("alignment").optional()));
    table.addLater(
        named("deleterule", 3, "Deletes a compaction rule.", "O(1)", definitions::deleteRule)
            .categories("fast")
            .flags(WRITE)
            .keys(1, 1, 1, "RW", "update")
            .keys(2, 2, 1, "RW", "update")
            .arguments(source, destination));
  }

  private void declareWrites(CommandTable table) {
    Argument[] increment = join(List.of(KEY, VALUE, option(TIME)), OPTIONS);
    table.addLater(
        sampling("add", -4, "Adds a sample.", writes::add)
            .keys(1, 1, 1, "RW", "insert")
            .arguments(
                join(List.of(KEY, TIME, VALUE, POLICY.after("ON_DUPLICATE").optional()), OPTIONS)));
    table.addLater(
        sampling("madd", -4, "Adds samples to existing time series.", retracting(writes::addMany))
            .keys(1, -1, 3, "RW", "insert")
            .arguments(Argument.block("sample", KEY, TIME, VALUE).multiple()));
    table.addLater(
        sampling(
                "incrby",
                -3,
                "Adds a sample that exceeds the newest by an amount.",
                call -> writes.increment(call, 1))
            .keys(1, 1, 1, "RW", "update")
            .arguments(increment));
    table.addLater(
        sampling(
                "decrby",
                -3,
                "Adds a sample that is below the newest by an amount.",
                call -> writes.increment(call, -1))
            .keys(1, 1, 1, "RW", "update")
            .arguments(increment));
    table.addLater(
        named(
                "del",
                4,
                "Deletes the samples in a range.",
                "O(N) in the chunks of the range.",
                writes::delete)
            .flags(WRITE)
            .keys(1, 1, 1, "RW", "delete")
            .arguments(KEY, FROM, TO));
  }

  private void declareReads(CommandTable table) {
    table.addLater(
        named("get", -2, "Returns the newest sample.", "O(1)", reads::get)
            .categories("fast")
            .flags(READONLY, CommandFlag.FAST)
            .keys(1, 1, 1, "RO", "access")
            .arguments(KEY, LATEST));
    table.addLater(
        named(
                "info",
                -2,
                "Describes a time series.",
                "O(1), or O(N) in the chunks with DEBUG.",
                info)
            .categories("fast")
            .flags(READONLY)
            .tips("nondeterministic_output")
            .keys(1, 1, 1, "RO", "access")
            .arguments(KEY, flag("debug").optional()));
    table.addLater(
        named(
                "queryindex",
                -2,
                "Lists the time series that match a filter.",
                PER_MATCH,
                queries::queryIndex)
            .flags(READONLY)
            .arguments(EXPRESSIONS));
    table.addLater(
        named(
                "mget",
                -3,
                "Returns the newest sample of each matching time series.",
                PER_MATCH,
                retracting(queries::getMany))
            .flags(READONLY)
            .arguments(LATEST, SHOWN, EXPRESSIONS.after("FILTER")));
  }

  private void declareRanges(CommandTable table, String name, String first, Direction direction) {
    Argument group = option(Argument.block("groupby", LABEL, AGGREGATOR.after("REDUCE")));
    table.addLater(
        named(
                name,
                -4,
                "Returns a range of samples, " + first + " first.",
                PER_RANGE,
                retracting(call -> reads.range(call, direction)))
            .flags(READONLY)
            .keys(1, 1, 1, "RO", "access")
            .arguments(join(List.of(KEY), RANGE)));
    table.addLater(
        named(
                "m" + name,
                -4,
                "Returns a range of each matching time series, " + first + " first.",
                PER_RANGE,
                retracting(call -> queries.rangeMany(call, direction)))
            .flags(READONLY)
            .arguments(join(RANGE, List.of(SHOWN, EXPRESSIONS.after("FILTER"), group))));
  }

  private static Command.Builder sampling(
      String name, int arity, String summary, CommandHandler handler) {
    return named(name, arity, summary, PER_SAMPLE, handler)
        .flags(WRITE, DENYOOM)
        .tips("nondeterministic_output");
  }

  private static Command.Builder named(
      String name, int arity, String summary, String complexity, CommandHandler handler) {
    return Command.named("ts." + name)
        .group(GROUP)
        .categories(GROUP)
        .withoutImpliedSpeed()
        .since("1.0.0")
        .arity(arity)
        .summary(summary)
        .complexity(complexity)
        .handledBy(handler);
  }

  /** For a command that can fail after it has begun its reply. */
  private static CommandHandler retracting(CommandHandler handler) {
    return call -> {
      long mark = call.reply().bytesPending();
      try {
        handler.run(call);
      } catch (CommandError e) {
        call.reply().truncate(mark);
        throw e;
      }
    };
  }

  private static Argument integer(String name) {
    return Argument.of(name, "integer");
  }

  private static Argument flag(String name) {
    return Argument.token(name, name.toUpperCase(Locale.ROOT));
  }

  private static Argument option(Argument value) {
    return value.after(value.name().toUpperCase(Locale.ROOT)).optional();
  }

  private static Argument choice(String name, Stream<String> words) {
    return Argument.oneOf(name, words.map(SeriesCommands::flag).toArray(Argument[]::new));
  }

  private static Argument[] join(List<Argument> first, List<Argument> rest) {
    return Stream.concat(first.stream(), rest.stream()).toArray(Argument[]::new);
  }
}
