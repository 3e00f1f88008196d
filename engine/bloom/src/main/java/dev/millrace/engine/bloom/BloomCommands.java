package dev.millrace.engine.bloom;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;

/**
 * The BF commands that create filters, add items and test membership.
 *
 * <p>Owned by: executor thread.
 */
public final class BloomCommands implements CommandGroup {
  static final String GROUP = "bf";

  private static final byte[] ERROR = ascii("error");
  private static final byte[] CAPACITY = ascii("capacity");
  private static final byte[] EXPANSION = ascii("expansion");
  private static final byte[] NONSCALING = ascii("nonscaling");
  private static final byte[] NOCREATE = ascii("nocreate");
  private static final byte[] ITEMS = ascii("items");

  private static final CommandError EXISTS = CommandError.ofData("ERR item exists");
  private static final CommandError NOT_CREATED = new CommandError("ERR could not create filter");
  private static final CommandError BAD_ERROR = new CommandError("ERR bad error rate");
  private static final CommandError ERROR_RANGE =
      new CommandError("ERR (0 < error rate range < 1)");
  private static final CommandError BAD_CAPACITY = new CommandError("ERR bad capacity");
  private static final CommandError CAPACITY_RANGE =
      new CommandError("ERR (capacity should be larger than 0)");
  private static final CommandError NO_EXPANSION = new CommandError("ERR no expansion");
  private static final CommandError BAD_EXPANSION = new CommandError("ERR bad expansion");
  private static final CommandError CANNOT_EXPAND =
      new CommandError("ERR Nonscaling filters cannot expand");
  private static final CommandError UNKNOWN = new CommandError("ERR Unknown argument received");
  private static final CommandError BAD_ARGUMENT = new CommandError("ERR Bad argument received");
  private static final CommandError INSERT_BAD_ERROR = new CommandError("ERR Bad error rate");
  private static final CommandError INSERT_BAD_CAPACITY = new CommandError("ERR Bad capacity");
  private static final CommandError INSERT_BAD_EXPANSION = new CommandError("ERR Bad expansion");
  private static final CommandError INSERT_ARITY =
      new CommandError("ERR wrong number of arguments for 'bf.insert' command");
  private static final String FULL = "ERR non scaling filter is full";
  private static final String TOO_LARGE = "ERR could not create filter";

  private final BloomType blooms;
  private final Scratch scratch;

  // The options for a new filter, parsed from the current command.
  private double error;
  private long capacity;
  private long expansion;
  private boolean scales;
  private boolean creates;

  /**
   * Creates the commands.
   *
   * @param scratch a buffer for BF.SCANDUMP's header; the caller closes it
   */
  public BloomCommands(BloomType blooms, Scratch scratch) {
    this.blooms = blooms;
    this.scratch = scratch;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void declare(CommandTable table) {
    Argument item = Argument.of("item", "string");
    Argument rate = Argument.of("error", "double");
    Argument size = Argument.of("capacity", "integer");
    Argument growth = Argument.of("expansion", "integer").after("EXPANSION").optional();
    Argument fixed = Argument.token("nonscaling", "NONSCALING").optional();
    table.add(
        write("bf.reserve", -4, "Creates an empty Bloom filter.", "O(1)")
            .traits(Trait.ALLOCATES_BY_ARGUMENT)
            .arguments(Argument.key("key"), rate, size, growth, fixed)
            .handledBy(this::reserve));
    table.add(
        write("bf.add", 3, "Adds an item to a Bloom filter.", "O(K) in the number of hashes.")
            .arguments(Argument.key("key"), item)
            .handledBy(call -> add(call, 2, false)));
    table.add(
        write("bf.madd", -3, "Adds items to a Bloom filter.", "O(K*N) for K hashes and N items.")
            .arguments(Argument.key("key"), item.multiple())
            .handledBy(call -> add(call, 2, true)));
    table.add(
        write(
                "bf.insert",
                -4,
                "Adds items to a Bloom filter, creating it with the given options.",
                "O(K*N) for K hashes and N items.")
            .traits(Trait.ALLOCATES_BY_ARGUMENT)
            .arguments(
                Argument.key("key"),
                size.after("CAPACITY").optional(),
                rate.after("ERROR").optional(),
                growth,
                Argument.token("nocreate", "NOCREATE").optional(),
                fixed,
                item.after("ITEMS").multiple())
            .handledBy(this::insert));
    table.add(
        read(
                "bf.exists",
                3,
                "Checks whether an item may exist in a Bloom filter.",
                "O(K) in the number of hashes.")
            .arguments(Argument.key("key"), item)
            .handledBy(call -> exists(call, false)));
    table.add(
        read(
                "bf.mexists",
                -3,
                "Checks whether each of several items may exist in a Bloom filter.",
                "O(K*N)")
            .arguments(Argument.key("key"), item.multiple())
            .handledBy(call -> exists(call, true)));
    table.add(
        read("bf.card", 2, "Returns the number of items added to a Bloom filter.", "O(1)")
            .arguments(Argument.key("key"))
            .handledBy(this::card));
    new BloomInspection(blooms, scratch).declare(table);
  }

  static Command.Builder write(String name, int arity, String summary, String complexity) {
    return named(name, arity, summary, complexity)
        .flags(WRITE, DENYOOM)
        .keys(1, 1, 1, "RW", "access", "update", "insert");
  }

  static Command.Builder read(String name, int arity, String summary, String complexity) {
    return named(name, arity, summary, complexity)
        .flags(READONLY, FAST)
        .keys(1, 1, 1, "RO", "access");
  }

  private static Command.Builder named(String name, int arity, String summary, String complexity) {
    return Command.named(name)
        .group(GROUP)
        .categories("bloom")
        .since("1.0.0")
        .arity(arity)
        .summary(summary)
        .complexity(complexity);
  }

  private void resetOptions() {
    error = BloomType.DEFAULT_ERROR;
    capacity = BloomType.DEFAULT_CAPACITY;
    expansion = BloomType.DEFAULT_GROWTH;
    scales = true;
    creates = true;
  }

  private void reserve(Call call) {
    if (call.argc() > 7) {
      throw new CommandError("ERR wrong number of arguments for 'bf.reserve' command");
    }
    resetOptions();
    error = real(call, 2, BAD_ERROR);
    if (!(error > 0 && error < 1)) {
      throw ERROR_RANGE;
    }
    capacity = call.longArgument(3, BAD_CAPACITY);
    if (capacity <= 0) {
      throw CAPACITY_RANGE;
    }
    int expansionAt = 0;
    for (int i = 4; i < call.argc(); i++) {
      if (call.is(i, NONSCALING)) {
        scales = false;
      } else if (expansionAt == 0 && call.is(i, EXPANSION)) {
        expansionAt = ++i;
      }
    }
    if (expansionAt != 0) {
      if (expansionAt == call.argc()) {
        throw NO_EXPANSION;
      }
      if (!scales) {
        throw CANNOT_EXPAND;
      }
      expansion = call.longArgument(expansionAt, BAD_EXPANSION);
      if (expansion < 1 || expansion > Integer.MAX_VALUE) {
        throw BAD_EXPANSION;
      }
    }
    long entry = call.database().findForWrite(call.address(1), call.length(1), call.keyHash(1));
    blooms.require(entry);
    if (entry != 0) {
      throw EXISTS;
    }
    create(call);
    call.changed();
    call.keyChanged(1);
    call.reply().ok();
  }

  private long create(Call call) {
    if (!blooms.canCreate(capacity, error, scales)) {
      throw NOT_CREATED;
    }
    return blooms.create(
        call.database(),
        call.address(1),
        call.length(1),
        call.keyHash(1),
        capacity,
        error,
        (int) expansion,
        scales);
  }

  /**
   * Creates a filter for a command such as BF.ADD whose key is missing. Used if the server skipped
   * unsupported filters while loading, so the key may belong to a skipped filter.
   *
   * <p>A command from the AOF or a master is refused in that case. A new filter would lack the
   * skipped filter's items, and give false negatives.
   *
   * <p>A command from a client is allowed. It is propagated with a BF.RESERVE in front, so that a
   * replay finds the key and is not refused.
   */
  private long createAfterSkippedLoad(Call call) {
    if (call.isReplayed()) {
      SkippedKeys.refuseMissing(call);
      return create(call);
    }
    // The BF.RESERVE propagated below cannot have both EXPANSION and NONSCALING. So a replica gives
    // a non-scaling filter the default expansion. Do the same here.
    expansion = scales ? expansion : BloomType.DEFAULT_GROWTH;
    long entry = create(call);
    Effects reserve =
        call.effect(scales ? 6 : 5)
            .argument("bf.reserve")
            .argument(call.address(1), call.length(1))
            .argument(Double.toString(error))
            .argument(capacity);
    if (scales) {
      reserve.argument(EXPANSION).argument(expansion);
    } else {
      reserve.argument(NONSCALING);
    }
    Effects addition = call.effect(call.argc()).argument(call.command().nameBytes());
    for (int i = 1; i < call.argc(); i++) {
      addition.argument(call.address(i), call.length(i));
    }
    return entry;
  }

  private void insert(Call call) {
    resetOptions();
    int items = 0;
    for (int i = 2; i < call.argc() && items == 0; i++) {
      boolean hasValue = i + 1 < call.argc();
      if (call.is(i, ITEMS)) {
        items = i + 1;
      } else if (call.is(i, NOCREATE)) {
        creates = false;
      } else if (call.is(i, NONSCALING)) {
        scales = false;
      } else if (call.is(i, ERROR) || call.is(i, CAPACITY) || call.is(i, EXPANSION)) {
        if (!hasValue) {
          throw INSERT_ARITY;
        }
        option(call, i++);
      } else {
        throw UNKNOWN;
      }
    }
    if (items == 0 || items == call.argc()) {
      throw INSERT_ARITY;
    }
    boolean isInRange = error > 0 && error < 1 && capacity > 0 && expansion > 0;
    if (!isInRange || expansion > Integer.MAX_VALUE) {
      throw BAD_ARGUMENT;
    }
    addAll(call, items, true);
  }

  private void option(Call call, int at) {
    if (call.is(at, ERROR)) {
      error = real(call, at + 1, INSERT_BAD_ERROR);
    } else if (call.is(at, CAPACITY)) {
      capacity = call.longArgument(at + 1, INSERT_BAD_CAPACITY);
    } else {
      expansion = call.longArgument(at + 1, INSERT_BAD_EXPANSION);
    }
  }

  private void add(Call call, int firstItem, boolean many) {
    resetOptions();
    addAll(call, firstItem, many);
  }

  private void addAll(Call call, int firstItem, boolean many) {
    Database database = call.database();
    long hash = call.keyHash(1);
    long entry = database.findForWrite(call.address(1), call.length(1), hash);
    blooms.require(entry);
    long changes = 0;
    if (entry == 0) {
      if (!creates) {
        throw BloomInspection.NOT_FOUND;
      }
      if (call.keyspace().skipped().lacksKeysOf(blooms.name())) {
        entry = createAfterSkippedLoad(call);
      } else {
        entry = create(call);
      }
      changes++;
    }
    ReplyWriter reply = call.reply();
    if (many) {
      reply.begin();
    }
    int replies = 0;
    boolean canAdd = true;
    for (int i = firstItem; i < call.argc() && canAdd; i++) {
      switch (blooms.add(database, entry, hash, call.address(i), call.length(i))) {
        case YES -> {
          changes++;
          reply.bool(true);
        }
        case NO -> reply.bool(false);
        case FULL -> {
          reply.error(FULL);
          canAdd = false;
        }
        case TOO_LARGE -> {
          reply.error(TOO_LARGE);
          canAdd = false;
        }
      }
      replies++;
    }
    if (many) {
      reply.endArray(replies);
    }
    if (changes > 0) {
      call.changed(changes);
      call.keyChanged(1);
    }
  }

  private void exists(Call call, boolean many) {
    long entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
    // As in RedisBloom, a key of another type counts as empty instead of causing an error.
    boolean isFilter = entry != 0 && blooms.isFilter(entry);
    if (many) {
      call.reply().array(call.argc() - 2L);
    }
    for (int i = 2; i < call.argc(); i++) {
      call.reply().bool(isFilter && blooms.contains(entry, call.address(i), call.length(i)));
    }
  }

  private void card(Call call) {
    long entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
    blooms.require(entry);
    call.reply().integer(entry == 0 ? 0 : blooms.items(entry));
  }

  private static double real(Call call, int argument, CommandError otherwise) {
    String text = call.text(argument);
    // Reject the extra syntax that Java accepts, such as type suffixes and surrounding whitespace.
    if (!text.matches("[-+]?[0-9]*\\.?[0-9]*([eE][-+]?[0-9]+)?")) {
      throw otherwise;
    }
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException none) {
      throw otherwise;
    }
  }
}
