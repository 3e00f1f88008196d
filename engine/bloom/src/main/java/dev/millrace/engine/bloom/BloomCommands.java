package dev.millrace.engine.bloom;

import static dev.millrace.engine.bloom.Family.ITEM;
import static dev.millrace.engine.bloom.Family.KEY;
import static dev.millrace.engine.bloom.Family.ascii;
import static dev.millrace.engine.bloom.Family.integer;
import static dev.millrace.engine.bloom.Family.real;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.memory.Scratch;

/** The BF commands. Owned by: executor thread. */
final class BloomCommands extends FilterCommands {
  private static final byte[] NONSCALING = ascii("nonscaling");
  private static final String PER_ITEM = "O(K) per item, for K hashes.";

  // Redis recognizes the options of BF.INSERT by their first letters, and propagates them as they
  // came.
  private static final byte[] ITEMS_PREFIX = ascii("i");
  private static final byte[] ERROR_PREFIX = ascii("er");
  private static final byte[] EXPANSION_PREFIX = ascii("e");
  private static final byte[] CAPACITY_PREFIX = ascii("c");
  private static final byte[] NOCREATE_PREFIX = ascii("noc");
  private static final byte[] NONSCALING_PREFIX = ascii("n");

  private static final CommandError NOT_CREATED = new CommandError("ERR could not create filter");
  private static final CommandError BAD_ERROR = new CommandError("ERR bad error rate");
  private static final CommandError ERROR_RANGE =
      new CommandError("ERR error rate must be in the range (0.000000, 1.000000)");
  private static final CommandError BAD_CAPACITY = new CommandError("ERR bad capacity");
  private static final CommandError CAPACITY_RANGE =
      new CommandError("ERR capacity must be in the range [1, 1073741824]");
  private static final CommandError NO_EXPANSION = new CommandError("ERR no expansion");
  private static final CommandError BAD_EXPANSION = new CommandError("ERR bad expansion");
  private static final CommandError EXPANSION_RANGE =
      new CommandError("ERR expansion must be in the range [0, 32768]");
  private static final CommandError CANNOT_EXPAND =
      new CommandError("Nonscaling filters cannot expand");
  private static final CommandError INSERT_BAD_ERROR = new CommandError("Bad error rate");
  private static final CommandError INSERT_BAD_CAPACITY = new CommandError("Bad capacity");
  private static final CommandError INSERT_BAD_EXPANSION = new CommandError("Bad expansion");
  private static final CommandError DUMP_NOT_NUMERIC =
      new CommandError("Second argument must be numeric");
  private static final CommandError LOAD_NOT_NUMERIC =
      new CommandError("ERR Second argument must be numeric");
  private static final CommandError BAD_DATA = new CommandError("ERR received bad data");
  private static final ChunkErrors CHUNK_ERRORS =
      new ChunkErrors(
          BAD_DATA,
          NOT_CREATED,
          CommandError.ofData("ERR invalid offset - no link found"),
          CommandError.ofData("ERR invalid chunk - Too big for current filter"));

  private final BloomType blooms;
  private final Defaults defaults;
  private final Parser parser = new Parser();
  private final Addition addition = this::addItem;

  // The options for a new filter, parsed from the current command.
  private double error;
  private long capacity;
  private long expansion;
  private boolean scales;

  BloomCommands(BloomType blooms, Defaults defaults, Scratch scratch) {
    super(blooms, "bf", "bloom", CHUNK_ERRORS, scratch);
    this.blooms = blooms;
    this.defaults = defaults;
  }

  @Override
  public void declare(CommandTable table) {
    Argument growth = integer("expansion").after("EXPANSION").optional();
    Argument fixed = Argument.token("nonscaling", "NONSCALING").optional();
    table.add(
        family
            .write("reserve", -4, "Creates an empty Bloom filter.", this::reserve)
            .complexity("O(1)")
            .arguments(KEY, real("error"), integer("capacity"), growth, fixed));
    table.add(
        family
            .write("add", 3, "Adds an item to a Bloom filter.", this::add)
            .complexity(PER_ITEM)
            .arguments(KEY, ITEM));
    table.add(
        family
            .write("madd", -3, "Adds items to a Bloom filter.", this::add)
            .complexity(PER_ITEM)
            .arguments(KEY, ITEM.multiple()));
    table.add(
        family
            .write("insert", -4, "Adds items, with options for a new filter.", this::insert)
            .complexity(PER_ITEM)
            .arguments(
                KEY,
                integer("capacity").after("CAPACITY").optional(),
                real("error").after("ERROR").optional(),
                growth,
                NOCREATE,
                fixed,
                ITEM.after("ITEMS").multiple()));
    table.add(
        family
            .fastRead("exists", 3, "Checks whether an item may have been added.", this::exists)
            .complexity(PER_ITEM)
            .arguments(KEY, ITEM));
    table.add(
        family
            .fastRead("mexists", -3, "Checks whether items may have been added.", this::exists)
            .complexity(PER_ITEM)
            .arguments(KEY, ITEM.multiple()));
    table.add(
        family
            .fastRead("scandump", 3, "Returns one chunk of a Bloom filter.", this::scanDump)
            .complexity("O(N)")
            .arguments(KEY, integer("iterator")));
    table.add(
        family
            .write("loadchunk", 4, "Restores one chunk returned by BF.SCANDUMP.", this::loadChunk)
            .complexity("O(N)")
            .arguments(KEY, integer("iterator"), Argument.of("data", "string")));
    new BloomInspection(family).declare(table);
  }

  private void resetOptions() {
    error = Defaults.UNSET;
    capacity = Defaults.UNSET;
    expansion = Defaults.UNSET;
    scales = true;
  }

  private double errorRate(
      Call call, int argument, CommandError malformed, CommandError outOfRange) {
    double rate = parser.real(call, argument, malformed);
    if (rate <= 0 || rate >= 1) {
      throw outOfRange;
    }
    return rate;
  }

  private void reserve(Call call) {
    if (call.argc() > 7) {
      throw Family.wrongArity(call);
    }
    resetOptions();
    error = errorRate(call, 2, BAD_ERROR, ERROR_RANGE);
    capacity = Parser.within(call.longArgument(3, BAD_CAPACITY), 1, Long.MAX_VALUE, CAPACITY_RANGE);
    scales = Parser.indexOf(call, 4, NONSCALING) == 0;
    int keyword = Parser.indexOf(call, 4, EXPANSION);
    if (keyword == call.argc() - 1) {
      throw NO_EXPANSION;
    }
    if (keyword != 0) {
      expansion = call.longArgument(keyword + 1, BAD_EXPANSION);
      if (!scales && expansion != 0) {
        throw CANNOT_EXPAND;
      }
      Parser.within(expansion, 0, Integer.MAX_VALUE, EXPANSION_RANGE);
    }
    reserveKey(call);
  }

  @Override
  long create(Call call) {
    error = defaults.errorRate(call, error);
    capacity = defaults.or(call, capacity, Defaults.Setting.BF_INITIAL_SIZE);
    expansion = defaults.or(call, expansion, Defaults.Setting.BF_EXPANSION_FACTOR);
    scales &= expansion != 0;
    long entry = blooms.create(call, capacity, error, (int) expansion, scales);
    if (entry == 0) {
      throw NOT_CREATED;
    }
    if (scales) {
      reserveEffect(call, 6).argument(EXPANSION).argument(expansion);
    } else if (expansion == Defaults.ofStream(call, Defaults.Setting.BF_EXPANSION_FACTOR)
        && expansion != 0) {
      reserveEffect(call, 5).argument(NONSCALING);
    } else {
      // A non-scaling filter stores an expansion too, which BF.RESERVE cannot state.
      long chain = SketchType.head(entry);
      call.effect(4)
          .argument("bf.loadchunk")
          .argument(call.address(1), call.length(1))
          .argument(1)
          .argument(header(chain), blooms.headerBytes(chain));
    }
    return entry;
  }

  private Effects reserveEffect(Call call, int argc) {
    return call.effect(argc)
        .argument("bf.reserve")
        .argument(call.address(1), call.length(1))
        .argumentScore(error)
        .argument(capacity);
  }

  private void add(Call call) {
    resetOptions();
    addAll(call, family.find(call, 1), 2, addition);
  }

  private void insert(Call call) {
    resetOptions();
    boolean creates = true;
    int at = 2;
    for (; at < call.argc() && !Parser.startsWith(call, at, ITEMS_PREFIX); at++) {
      if (Parser.startsWith(call, at, NOCREATE_PREFIX)) {
        creates = false;
      } else if (Parser.startsWith(call, at, NONSCALING_PREFIX)) {
        scales = false;
      } else if (Parser.startsWith(call, at, ERROR_PREFIX)) {
        error = errorRate(call, Parser.present(call, ++at), INSERT_BAD_ERROR, INSERT_BAD_ERROR);
      } else if (Parser.startsWith(call, at, EXPANSION_PREFIX)) {
        expansion =
            Parser.integer(
                call, Parser.present(call, ++at), 0, Integer.MAX_VALUE, INSERT_BAD_EXPANSION);
      } else if (Parser.startsWith(call, at, CAPACITY_PREFIX)) {
        capacity =
            Parser.integer(
                call, Parser.present(call, ++at), 1, Long.MAX_VALUE, INSERT_BAD_CAPACITY);
      } else {
        throw UNKNOWN_ARGUMENT;
      }
    }
    int firstItem = Parser.present(call, at + 1);
    long entry = family.find(call, 1);
    if (entry == 0 && !creates) {
      throw NOT_FOUND;
    }
    addAll(call, entry, firstItem, addition);
  }

  private FilterType.Added addItem(Call call, long entry, int item) {
    FilterType.Added result = blooms.add(call, entry, item);
    switch (result) {
      case YES, NO -> call.reply().bool(result == FilterType.Added.YES);
      case FULL -> call.reply().error("ERR non scaling filter is full");
      case NO_ROOM -> call.reply().error(NOT_CREATED.reply());
    }
    return result;
  }

  @Override
  boolean continuesAfter(FilterType.Added result) {
    return result == FilterType.Added.NO;
  }

  private void scanDump(Call call) {
    long chain = family.head(call, 1);
    long iterator = call.longArgument(2, DUMP_NOT_NUMERIC);
    call.reply().array(2);
    if (!dumpChunk(call.reply(), chain, iterator)) {
      call.reply().integer(0);
      call.reply().bulk("");
    }
  }

  private void loadChunk(Call call) {
    long iterator = call.longArgument(2, LOAD_NOT_NUMERIC);
    if (iterator == 1 && family.find(call, 1) == 0) {
      loadHeader(call);
    } else {
      long chain = family.headToChange(call);
      loadBytes(
          call,
          chain,
          Parser.within(iterator, Math.max(1, call.length(3)), Long.MAX_VALUE, BAD_DATA));
    }
    Family.changed(call);
    call.reply().ok();
  }
}
