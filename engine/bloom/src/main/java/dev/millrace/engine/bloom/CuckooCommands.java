package dev.millrace.engine.bloom;

import static dev.millrace.engine.bloom.Family.ITEM;
import static dev.millrace.engine.bloom.Family.KEY;
import static dev.millrace.engine.bloom.Family.ascii;
import static dev.millrace.engine.bloom.Family.field;
import static dev.millrace.engine.bloom.Family.integer;

import dev.millrace.engine.bloom.Defaults.Setting;
import dev.millrace.engine.bloom.FilterType.Added;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.Locale;

/** The CF commands. Owned by: executor thread. */
final class CuckooCommands extends FilterCommands {
  private static final byte[] BUCKETSIZE = ascii("bucketsize");
  private static final byte[] MAXITERATIONS = ascii("maxiterations");

  // Redis recognizes the options of CF.INSERT by their first letter, and propagates them as they
  // came.
  private static final byte[] ITEMS_PREFIX = ascii("i");
  private static final byte[] CAPACITY_PREFIX = ascii("c");
  private static final byte[] NOCREATE_PREFIX = ascii("n");

  // What Redis adds to the tables in the size that it reports.
  private static final long REPORTED_HEAD_BYTES = 40;
  private static final long REPORTED_TABLE_BYTES = 16;

  private static final CommandError BAD_CAPACITY = new CommandError("Bad capacity");
  private static final CommandError CAPACITY_RANGE =
      new CommandError("Capacity must be in the range [2 * BUCKETSIZE, 1073741824]");
  private static final CommandError INSERT_CAPACITY_RANGE =
      new CommandError("Capacity must be in the range [cf-bucket-size * 2, 1073741824]");
  private static final CommandError NO_ROOM =
      new CommandError("ERR Insufficient memory to create filter");
  private static final CommandError EXPANSIONS = CommandError.ofData("Maximum expansions reached");
  private static final CommandError NOT_FOUND_TO_DELETE = CommandError.ofData("Not found");
  private static final CommandError NOT_FOUND_TO_COMPACT =
      CommandError.ofData("Cuckoo filter was not found");
  private static final CommandError BAD_POSITION = new CommandError("Invalid position");
  private static final CommandError BAD_HEADER = new CommandError("Invalid header");
  private static final CommandError BAD_CHUNK = CommandError.ofData("Couldn't load chunk!");
  private static final ChunkErrors CHUNK_ERRORS =
      new ChunkErrors(new CommandError("Couldn't create filter!"), NO_ROOM, BAD_CHUNK, BAD_CHUNK);

  private final CuckooType cuckoos;
  private final Defaults defaults;

  // The options for a new filter, parsed from the current command.
  private long capacity;
  private long bucketSize;
  private long iterations;
  private long expansion;

  CuckooCommands(CuckooType cuckoos, Defaults defaults, Scratch scratch) {
    super(cuckoos, "cf", "cuckoo", CHUNK_ERRORS, scratch);
    this.cuckoos = cuckoos;
    this.defaults = defaults;
  }

  @Override
  public void declare(CommandTable table) {
    Argument[] insertion = {
      KEY,
      integer("capacity").after("CAPACITY").optional(),
      NOCREATE,
      ITEM.after("ITEMS").multiple()
    };
    table.addLater(
        family
            .write("reserve", -3, "Creates an empty cuckoo filter.", this::reserve)
            .categories("fast")
            .arguments(
                KEY,
                integer("capacity"),
                integer("bucketsize").after("BUCKETSIZE").optional(),
                integer("maxiterations").after("MAXITERATIONS").optional(),
                integer("expansion").after("EXPANSION").optional()));
    table.addLater(
        family
            .write("add", 3, "Adds an item to a cuckoo filter.", adding(this::add))
            .arguments(KEY, ITEM));
    table.addLater(
        family
            .write("addnx", 3, "Adds an item unless it may be present.", adding(this::addNew))
            .arguments(KEY, ITEM));
    table.addLater(
        family
            .write("insert", -4, "Adds items to a cuckoo filter.", inserting(this::insert))
            .arguments(insertion));
    table.addLater(
        family
            .write(
                "insertnx", -4, "Adds the items that are not present.", inserting(this::insertNew))
            .arguments(insertion));
    table.addLater(
        family
            .removal("del", 3, "Removes one occurrence of an item.", this::delete)
            .flags(CommandFlag.FAST)
            .arguments(KEY, ITEM));
    table.addLater(
        family
            .removal("compact", 2, "Frees sub-filters after deletions.", this::compact)
            .arguments(KEY));
    table.addLater(
        family
            .fastRead("exists", 3, "Checks whether an item may be present.", this::exists)
            .arguments(KEY, ITEM));
    table.addLater(
        family
            .fastRead("mexists", -3, "Checks whether items may be present.", this::exists)
            .arguments(KEY, ITEM.multiple()));
    table.addLater(
        family
            .fastRead("count", 3, "Estimates how often an item is present.", this::count)
            .arguments(KEY, ITEM));
    table.addLater(
        family
            .fastRead("info", 2, "Describes a cuckoo filter.", this::info)
            .categories("fast")
            .arguments(KEY));
    table.addLater(
        family.fastRead("debug", 2, "Describes a filter in one line.", this::debug).arguments(KEY));
    table.addLater(
        family
            .fastRead("scandump", 3, "Returns one chunk of a cuckoo filter.", this::scanDump)
            .arguments(KEY, integer("iterator")));
    table.addLater(
        family
            .write("loadchunk", 4, "Restores one chunk returned by CF.SCANDUMP.", this::loadChunk)
            .arguments(KEY, integer("iterator"), Argument.of("data", "string")));
  }

  private void reserve(Call call) {
    if (call.argc() % 2 == 0) {
      throw Family.wrongArity(call);
    }
    capacity = call.longArgument(2, BAD_CAPACITY);
    iterations = option(call, MAXITERATIONS, Setting.CF_MAX_ITERATIONS);
    bucketSize = option(call, BUCKETSIZE, Setting.CF_BUCKET_SIZE);
    expansion = option(call, EXPANSION, Setting.CF_EXPANSION_FACTOR);
    checkCapacity(call, CAPACITY_RANGE);
    reserveKey(call);
  }

  private static long option(Call call, byte[] keyword, Setting range) {
    int at = Parser.indexOf(call, 3, keyword);
    if (at == 0) {
      return Defaults.UNSET;
    }
    String name = call.keyword(at).toUpperCase(Locale.ROOT);
    long value =
        call.longArgument(Parser.present(call, at + 1), new CommandError("Couldn't parse " + name));
    if (value < range.min || value > range.max) {
      throw new CommandError(
          "%s: value must be in the range [%s, %s]".formatted(name, range.min, range.max));
    }
    return value;
  }

  /** Another server's command has passed this check with that server's defaults and limits. */
  private void checkCapacity(Call call, CommandError error) {
    if (!call.client().isMasterOrInternal()) {
      Parser.within(
          capacity,
          2 * defaults.or(call, bucketSize, Setting.CF_BUCKET_SIZE),
          Setting.CF_INITIAL_SIZE.max,
          error);
    }
  }

  @Override
  long create(Call call) {
    bucketSize = defaults.or(call, bucketSize, Setting.CF_BUCKET_SIZE);
    capacity = Math.max(2 * bucketSize, defaults.or(call, capacity, Setting.CF_INITIAL_SIZE));
    iterations = defaults.or(call, iterations, Setting.CF_MAX_ITERATIONS);
    expansion = defaults.or(call, expansion, Setting.CF_EXPANSION_FACTOR);
    long entry = cuckoos.create(call, capacity, bucketSize, iterations, expansion);
    if (entry == 0) {
      throw NO_ROOM;
    }
    call.effect(9)
        .argument("cf.reserve")
        .argument(call.address(1), call.length(1))
        .argument(capacity)
        .argument(BUCKETSIZE)
        .argument(bucketSize)
        .argument(MAXITERATIONS)
        .argument(iterations)
        .argument(EXPANSION)
        .argument(expansion);
    return entry;
  }

  private void resetOptions() {
    capacity = Defaults.UNSET;
    bucketSize = Defaults.UNSET;
    iterations = Defaults.UNSET;
    expansion = Defaults.UNSET;
  }

  private CommandHandler adding(Addition addition) {
    return call -> {
      resetOptions();
      addAll(call, findToAdd(call), 2, addition);
    };
  }

  private CommandHandler inserting(Addition addition) {
    return call -> {
      resetOptions();
      boolean creates = true;
      int at = 2;
      for (; at < call.argc() && !Parser.startsWith(call, at, ITEMS_PREFIX); at++) {
        if (Parser.startsWith(call, at, NOCREATE_PREFIX)) {
          creates = false;
        } else if (Parser.startsWith(call, at, CAPACITY_PREFIX)) {
          capacity = call.longArgument(Parser.present(call, ++at), BAD_CAPACITY);
          checkCapacity(call, INSERT_CAPACITY_RANGE);
        } else {
          throw UNKNOWN_ARGUMENT;
        }
      }
      int firstItem = Parser.present(call, at + 1);
      long entry = findToAdd(call);
      if (entry == 0 && !creates) {
        throw NOT_FOUND;
      }
      addAll(call, entry, firstItem, addition);
    };
  }

  private long findToAdd(Call call) {
    long entry = family.find(call, 1);
    if (entry != 0
        && !call.client().isMasterOrInternal()
        && Layout.arrays(SketchType.head(entry)) >= defaults.own(Setting.CF_MAX_EXPANSIONS)) {
      throw EXPANSIONS;
    }
    return entry;
  }

  private Added addIfAbsent(Call call, long entry, int item) {
    return cuckoos.contains(SketchType.head(entry), call.address(item), call.length(item))
        ? Added.NO
        : cuckoos.add(call, entry, item);
  }

  private Added add(Call call, long entry, int item) {
    return replyToAdd(call.reply(), cuckoos.add(call, entry, item));
  }

  private Added addNew(Call call, long entry, int item) {
    return replyToAdd(call.reply(), addIfAbsent(call, entry, item));
  }

  private Added insert(Call call, long entry, int item) {
    Added result = cuckoos.add(call, entry, item);
    if (call.reply().protocol() == 2 || result == Added.NO_ROOM) {
      return replyToInsert(call.reply(), result);
    }
    call.reply().bool(result == Added.YES);
    return result;
  }

  private Added insertNew(Call call, long entry, int item) {
    return replyToInsert(call.reply(), addIfAbsent(call, entry, item));
  }

  private static Added replyToAdd(ReplyWriter reply, Added result) {
    switch (result) {
      case YES, NO -> reply.bool(result == Added.YES);
      case FULL -> reply.error("Filter is full");
      case NO_ROOM -> reply.error(NO_ROOM.reply());
    }
    return result;
  }

  private static Added replyToInsert(ReplyWriter reply, Added result) {
    switch (result) {
      case YES -> reply.integer(1);
      case NO -> reply.integer(0);
      case FULL -> reply.integer(-1);
      case NO_ROOM -> reply.error(NO_ROOM.reply());
    }
    return result;
  }

  @Override
  boolean continuesAfter(Added result) {
    return result != Added.NO_ROOM;
  }

  private long headToShrink(Call call, CommandError otherwise) {
    long entry = Family.entry(call, 1);
    if (!cuckoos.holds(entry)) {
      throw otherwise;
    }
    call.database().aboutToChange(call.keyHash(1));
    return SketchType.head(entry);
  }

  private void delete(Call call) {
    boolean isDeleted =
        cuckoos.delete(headToShrink(call, NOT_FOUND_TO_DELETE), call.address(2), call.length(2));
    if (isDeleted) {
      Family.changed(call);
    }
    call.reply().bool(isDeleted);
  }

  private void compact(Call call) {
    cuckoos.shrink(headToShrink(call, NOT_FOUND_TO_COMPACT), CuckooType.Reach.ALL);
    Family.changed(call);
    call.reply().ok();
  }

  private void count(Call call) {
    long entry = Family.entry(call, 1);
    long hash = CuckooTables.hash(call.address(2), call.length(2));
    call.reply()
        .integer(cuckoos.holds(entry) ? CuckooTables.count(SketchType.head(entry), hash) : 0);
  }

  private void info(Call call) {
    long head = family.head(call, 1);
    call.reply().map(8);
    field(
        call,
        "Size",
        REPORTED_HEAD_BYTES
            + Layout.arrays(head) * REPORTED_TABLE_BYTES
            + CuckooTables.LAYOUT.totalBytes(head));
    field(call, "Number of buckets", CuckooTables.buckets(head, 0));
    field(call, "Number of filters", Layout.arrays(head));
    field(call, "Number of items inserted", CuckooTables.items(head));
    field(call, "Number of items deleted", CuckooTables.deletions(head));
    field(call, "Bucket size", CuckooTables.bucketSize(head));
    field(call, "Expansion rate", CuckooTables.expansion(head));
    field(call, "Max iterations", CuckooTables.iterations(head));
  }

  private void debug(Call call) {
    long head = family.head(call, 1);
    call.reply()
        .bulk(
            "bktsize:%s buckets:%s items:%s deletes:%s filters:%s max_iterations:%s expansion:%s"
                .formatted(
                    CuckooTables.bucketSize(head),
                    CuckooTables.buckets(head, 0),
                    CuckooTables.items(head),
                    CuckooTables.deletions(head),
                    Layout.arrays(head),
                    CuckooTables.iterations(head),
                    CuckooTables.expansion(head)));
  }

  private void scanDump(Call call) {
    long iterator = Parser.integer(call, 2, 0, Long.MAX_VALUE, BAD_POSITION);
    long head = family.head(call, 1);
    call.reply().array(2);
    if (CuckooTables.items(head) == 0 || !dumpChunk(call.reply(), head, iterator)) {
      call.reply().integer(0);
      call.reply().nullBulk();
    }
  }

  private void loadChunk(Call call) {
    long iterator = call.longArgument(2, BAD_POSITION);
    if (iterator == 0) {
      throw BAD_POSITION;
    }
    if (iterator != 1) {
      loadBytes(call, family.headToChange(call), iterator);
    } else if (family.find(call, 1) != 0) {
      throw EXISTS;
    } else if (call.length(3) != CuckooType.HEADER_BYTES) {
      throw BAD_HEADER;
    } else {
      loadHeader(call);
    }
    Family.changed(call);
    call.reply().ok();
  }
}
