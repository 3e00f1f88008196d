package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.protocol.ReplyWriter;

/**
 * What the commands of Bloom and cuckoo filters share: adding and testing items, and dumping and
 * restoring a filter in chunks.
 *
 * <p>A dump's iterator is 1 after the header, and then advances by the bytes of the arrays.
 *
 * <p>Owned by: executor thread.
 */
abstract class FilterCommands implements CommandGroup {
  static final CommandError NOT_FOUND = CommandError.ofData("ERR not found");
  static final CommandError EXISTS = CommandError.ofData("ERR item exists");
  static final CommandError UNKNOWN_ARGUMENT = new CommandError("Unknown argument received");
  static final byte[] EXPANSION = Family.ascii("expansion");
  static final Argument NOCREATE = Argument.token("nocreate", "NOCREATE").optional();

  private static final byte[] ITEMS = Family.ascii("ITEMS");

  /** Smaller than Redis's 16 MiB, so that each call holds the executor for less time. */
  private static final long CHUNK_BYTES_MAX = 1024 * 1024;

  /** The errors of SCANDUMP and LOADCHUNK. */
  record ChunkErrors(
      CommandError header, CommandError noRoom, CommandError position, CommandError length) {}

  /** Adds one item and replies to it. */
  @FunctionalInterface
  interface Addition {
    FilterType.Added add(Call call, long entry, int item);
  }

  final Family family;
  final Scratch scratch;

  private final FilterType type;
  private final ChunkErrors errors;

  FilterCommands(
      FilterType type, String prefix, String category, ChunkErrors errors, Scratch scratch) {
    this.family = new Family(type, prefix, category, "1.0.0", NOT_FOUND);
    this.type = type;
    this.errors = errors;
    this.scratch = scratch;
  }

  /**
   * Creates a filter with the parsed options, and propagates that with every parameter. Returns the
   * entry.
   */
  abstract long create(Call call);

  /** Whether a command goes on to its next item after this result. */
  abstract boolean continuesAfter(FilterType.Added result);

  final void reserveKey(Call call) {
    if (family.find(call, 1) != 0) {
      throw EXISTS;
    }
    create(call);
    Family.changed(call);
    call.reply().ok();
  }

  /**
   * Adds the items from {@code firstItem} on.
   *
   * @param found the filter's entry, or 0 to create it
   */
  final void addAll(Call call, long found, int firstItem, Addition addition) {
    if (found == 0 && call.isReplayed() && call.keyspace().skipped().lacksKeysOf(type.name())) {
      // The key may be that of a skipped filter. A new one would give false negatives.
      SkippedKeys.refuseMissing(call);
    }
    long entry = found != 0 ? found : create(call);
    long changes = found != 0 ? 0 : 1;
    boolean isArray = call.command().arity() < 0;
    int next = firstItem;
    call.database().aboutToChange(call.keyHash(1));
    try {
      if (isArray) {
        call.reply().begin();
      }
      for (; next < call.argc(); next++) {
        FilterType.Added result = addition.add(call, entry, next);
        if (result == FilterType.Added.YES) {
          changes++;
        } else if (!continuesAfter(result)) {
          break;
        }
      }
      if (isArray) {
        call.reply().endArray(Math.min(next + 1, call.argc()) - firstItem);
      }
    } finally {
      if (changes > 0) {
        call.changed(changes);
        call.keyChanged(1);
        // A replica might have the memory for the items that were refused here.
        if ((found == 0 || next < call.argc() || firstItem > 2) && next > firstItem) {
          propagateItems(call, firstItem, next);
        }
      }
    }
  }

  /**
   * Leaves out the options of an INSERT: the filter exists by then, and 0.3.0 refuses some of them.
   */
  private static void propagateItems(Call call, int firstItem, int end) {
    Effects effect =
        call.effect(Math.min(firstItem, 3) + end - firstItem)
            .argument(call.command().nameBytes())
            .argument(call.address(1), call.length(1));
    if (firstItem > 2) {
      effect.argument(ITEMS);
    }
    for (int i = firstItem; i < end; i++) {
      effect.argument(call.address(i), call.length(i));
    }
  }

  final void exists(Call call) {
    long entry = Family.entry(call, 1);
    if (call.command().arity() < 0) {
      call.reply().array(call.argc() - 2L);
    }
    // As in Redis, a key of another type counts as empty.
    long head = type.holds(entry) ? SketchType.head(entry) : 0;
    for (int i = 2; i < call.argc(); i++) {
      call.reply().bool(head != 0 && type.contains(head, call.address(i), call.length(i)));
    }
  }

  /** The header of a dump, in the scratch buffer. */
  final long header(long head) {
    long header = scratch.reserve(type.headerBytes(head));
    type.writeHeader(head, header);
    return header;
  }

  /** Replies with the next iterator and a chunk. Returns false, without a reply, at the end. */
  final boolean dumpChunk(ReplyWriter reply, long head, long iterator) {
    if (iterator == 0) {
      reply.integer(1);
      reply.bulk(header(head), type.headerBytes(head));
      return true;
    }
    long offset = iterator - 1;
    for (int i = 0; i < Layout.arrays(head) && offset >= 0; i++) {
      long bytes = Math.min(CHUNK_BYTES_MAX, type.layout.bytes(head, i) - offset);
      if (bytes > 0) {
        reply.integer(iterator + bytes);
        reply.bulk(type.layout.array(head, i) + offset, bytes);
        return true;
      }
      offset -= type.layout.bytes(head, i);
    }
    return false;
  }

  final void loadHeader(Call call) {
    long bytes = type.describedBytes(call.address(3), call.length(3));
    if (bytes == 0) {
      throw errors.header();
    }
    if (!type.hasRoomFor(call, bytes)) {
      throw errors.noRoom();
    }
    try (SketchType.Draft filter = type.draft()) {
      type.readHeader(call.address(3), filter);
      filter.store(call);
    }
  }

  /** Overwrites the bytes that end at the iterator. */
  final void loadBytes(Call call, long head, long iterator) {
    long bytes = call.length(3);
    long offset = iterator - bytes - 1;
    for (int i = 0; i < Layout.arrays(head) && offset >= 0; i++) {
      long room = type.layout.bytes(head, i) - offset;
      if (room > 0) {
        if (bytes > room) {
          throw errors.length();
        }
        type.walks.aboutToWrite(type.layout.array(head, i), offset, offset + bytes);
        Memory.copy(call.address(3), type.layout.array(head, i) + offset, bytes);
        return;
      }
      offset -= type.layout.bytes(head, i);
    }
    throw errors.position();
  }
}
