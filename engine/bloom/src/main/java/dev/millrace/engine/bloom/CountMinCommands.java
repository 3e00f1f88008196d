package dev.millrace.engine.bloom;

import static dev.millrace.engine.bloom.Family.ITEM;
import static dev.millrace.engine.bloom.Family.KEY;
import static dev.millrace.engine.bloom.Family.ascii;
import static dev.millrace.engine.bloom.Family.field;
import static dev.millrace.engine.bloom.Family.integer;
import static dev.millrace.engine.bloom.Family.real;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeySpec;

/** The CMS commands. Owned by: executor thread. */
final class CountMinCommands implements CommandGroup {
  private static final byte[] WEIGHTS = ascii("weights");

  private static final CommandError MISSING = CommandError.ofData("CMS: key does not exist");
  private static final CommandError EXISTS = CommandError.ofData("CMS: key already exists");
  private static final CommandError BAD_WIDTH = new CommandError("CMS: invalid width");
  private static final CommandError BAD_DEPTH = new CommandError("CMS: invalid depth");
  private static final CommandError BAD_ERROR =
      new CommandError("CMS: invalid overestimation value");
  private static final CommandError BAD_PROBABILITY = new CommandError("CMS: invalid prob value");
  private static final CommandError BAD_SIZE = new CommandError("CMS: invalid init arguments");
  private static final CommandError NO_ROOM =
      new CommandError("CMS: Insufficient memory to create the key");
  private static final CommandError BAD_NUMBER = new CommandError("CMS: Cannot parse number");
  private static final CommandError NEGATIVE = new CommandError("CMS: Number cannot be negative");
  private static final CommandError BAD_KEY_COUNT = new CommandError("CMS: invalid numkeys");
  private static final CommandError NO_KEYS =
      new CommandError("CMS: Number of keys must be positive");
  private static final CommandError WRONG_KEY_COUNT = new CommandError("CMS: wrong number of keys");
  private static final CommandError WRONG_WEIGHT_COUNT =
      new CommandError("CMS: wrong number of keys/weights");
  private static final CommandError BAD_WEIGHT = new CommandError("CMS: invalid weight value");
  private static final CommandError OTHER_DIMENSIONS =
      CommandError.ofData("CMS: width/depth is not equal");
  private static final CommandError OVERFLOW = CommandError.ofData("CMS: MERGE overflow");

  private final CountMinType sketches;
  private final Family family;
  private final Parser parser = new Parser();

  CountMinCommands(CountMinType sketches) {
    this.sketches = sketches;
    this.family = new Family(sketches, "cms", "cms", "2.0.0", MISSING);
  }

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        family
            .write(
                "initbydim", 4, "Creates a count-min sketch of a given size.", this::createBySize)
            .categories("fast")
            .arguments(KEY, integer("width"), integer("depth")));
    table.addLater(
        family
            .write(
                "initbyprob",
                4,
                "Creates a count-min sketch for an error bound.",
                this::createByError)
            .categories("fast")
            .arguments(KEY, real("error"), real("probability")));
    table.addLater(
        family
            .write("incrby", -4, "Adds to the counts of items.", this::add)
            .arguments(KEY, Argument.block("items", ITEM, integer("increment")).multiple()));
    table.addLater(
        family
            .write("merge", -4, "Stores the weighted sum of sketches.", this::merge)
            .keys(KeySpec.counted(2, "", "RO", "access"))
            .arguments(
                KEY,
                integer("numkeys"),
                Argument.key("source", 1).multiple(),
                integer("weight").after("WEIGHTS").multiple().optional()));
    table.addLater(
        family
            .read("query", -3, "Estimates the counts of items.", this::query)
            .arguments(KEY, ITEM.multiple()));
    table.addLater(
        family
            .read("info", 2, "Describes a count-min sketch.", this::info)
            .categories("fast")
            .arguments(KEY));
  }

  private void createBySize(Call call) {
    requireAbsent(call);
    create(
        call,
        Parser.integer(call, 2, 1, Long.MAX_VALUE, BAD_WIDTH),
        Parser.integer(call, 3, 1, Long.MAX_VALUE, BAD_DEPTH));
  }

  private void createByError(Call call) {
    requireAbsent(call);
    double width = 2 / fraction(call, 2, BAD_ERROR);
    // Redis computes the depth in single precision.
    float depth =
        (float) StrictMath.log10((float) fraction(call, 3, BAD_PROBABILITY))
            / (float) StrictMath.log10(0.5);
    create(call, (long) Math.ceil(width), (long) Math.ceil(depth));
  }

  private static void requireAbsent(Call call) {
    if (Family.entry(call, 1) != 0) {
      throw EXISTS;
    }
  }

  private double fraction(Call call, int argument, CommandError otherwise) {
    double value = parser.real(call, argument, otherwise);
    if (value <= 0 || value >= 1) {
      throw otherwise;
    }
    return value;
  }

  private void create(Call call, long width, long depth) {
    if (depth < 1 || width > (1L << 62) / depth) {
      throw BAD_SIZE;
    }
    if (sketches.create(call, width, depth) == 0) {
      throw NO_ROOM;
    }
    Family.changed(call);
    call.reply().ok();
  }

  private void add(Call call) {
    if (call.argc() % 2 != 0) {
      throw Family.wrongArity(call);
    }
    long head = family.headToChange(call);
    for (int i = 3; i < call.argc(); i += 2) {
      Parser.within(call.longArgument(i, BAD_NUMBER), 0, Long.MAX_VALUE, NEGATIVE);
    }
    call.reply().array(call.argc() / 2 - 1L);
    // A replica might saturate where this server refuses, so it gets only the accepted increments.
    boolean refusesOverflow = Defaults.refusesOverflow(call);
    if (refusesOverflow) {
      call.withoutPropagation();
    }
    for (int i = 2; i < call.argc(); i += 2) {
      long estimate =
          refusesOverflow
              ? addUnlessOverflowing(call, head, i)
              : sketches.add(head, call.address(i), call.length(i), call.longArgument(i + 1));
      // The write has succeeded, so a replica must not count it as an error.
      if (estimate == CountMinType.COUNT_MAX && !call.client().isMasterOrInternal()) {
        call.reply().error("CMS: INCRBY overflow");
      } else {
        call.reply().integer(estimate);
      }
    }
    Family.changed(call);
  }

  private long addUnlessOverflowing(Call call, long head, int item) {
    long increment = call.longArgument(item + 1);
    if (CountMinType.overflows(head, call.address(item), call.length(item), increment)) {
      return CountMinType.COUNT_MAX;
    }
    call.effect(4)
        .argument("CMS.INCRBY")
        .arguments(call.request(), 1, 2)
        .arguments(call.request(), item, item + 2);
    return sketches.add(head, call.address(item), call.length(item), increment);
  }

  private void query(Call call) {
    long head = family.head(call, 1);
    call.reply().array(call.argc() - 2L);
    for (int i = 2; i < call.argc(); i++) {
      call.reply().integer(CountMinType.estimate(head, call.address(i), call.length(i)));
    }
  }

  private void merge(Call call) {
    long head = family.headToChange(call);
    long count = Parser.within(call.longArgument(2, BAD_KEY_COUNT), 1, Long.MAX_VALUE, NO_KEYS);
    int keyword = Parser.indexOf(call, 3, WEIGHTS);
    if (keyword == 0 && count != call.argc() - 3L) {
      throw WRONG_KEY_COUNT;
    }
    if (keyword != 0 && (count != keyword - 3L || call.argc() != 4 + 2 * count)) {
      throw WRONG_WEIGHT_COUNT;
    }
    long[] sources = new long[(int) count];
    long[] weights = new long[sources.length];
    for (int i = 0; i < sources.length; i++) {
      weights[i] = keyword == 0 ? 1 : call.longArgument(keyword + 1 + i, BAD_WEIGHT);
      sources[i] = family.head(call, 3 + i);
      if (CountMinType.width(sources[i]) != CountMinType.width(head)
          || CountMinType.depth(sources[i]) != CountMinType.depth(head)) {
        throw OTHER_DIMENSIONS;
      }
    }
    if (!sketches.merge(head, sources, weights)) {
      throw OVERFLOW;
    }
    Family.changed(call);
    call.reply().ok();
  }

  private void info(Call call) {
    long head = family.head(call, 1);
    call.reply().map(3);
    field(call, "width", CountMinType.width(head));
    field(call, "depth", CountMinType.depth(head));
    field(call, "count", CountMinType.total(head));
  }
}
