package dev.millrace.engine.bloom;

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
import dev.millrace.engine.memory.Scratch;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The TDIGEST commands that create, change and describe a digest. Owned by: executor thread. */
final class TDigestCommands implements CommandGroup {
  private static final byte[] COMPRESSION = ascii("compression");
  private static final byte[] OVERRIDE = ascii("override");
  private static final long DEFAULT_COMPRESSION = 100;

  /** What Redis adds to the centroids in the size that it reports. */
  private static final long REPORTED_HEAD_BYTES = 80;

  private static final CommandError MISSING =
      CommandError.ofData("ERR T-Digest: key does not exist");
  private static final CommandError EXISTS =
      CommandError.ofData("ERR T-Digest: key already exists");
  private static final CommandError BAD_KEYWORD = new CommandError("ERR T-Digest: wrong keyword");
  private static final CommandError BAD_COMPRESSION =
      new CommandError("ERR T-Digest: error parsing compression parameter");
  private static final CommandError COMPRESSION_RANGE =
      new CommandError("ERR T-Digest: compression parameter needs to be a positive integer");
  private static final CommandError NO_ROOM = new CommandError("ERR T-Digest: allocation failed");
  private static final CommandError NO_ROOM_TO_MERGE =
      new CommandError("ERR T-Digest: allocation of destination digest failed");
  private static final CommandError BAD_VALUE =
      new CommandError("ERR T-Digest: error parsing val parameter");
  private static final CommandError NOT_FINITE =
      new CommandError("ERR T-Digest: val parameter needs to be a finite number");
  private static final CommandError BAD_KEY_COUNT =
      new CommandError("ERR T-Digest: error parsing numkeys");
  private static final CommandError NO_KEYS =
      new CommandError("ERR T-Digest: numkeys needs to be a positive integer");
  private static final CommandError OVERFLOW =
      CommandError.ofData("ERR T-Digest: overflow detected");

  private final TDigestType digests;
  private final Scratch scratch;
  private final Family family;
  private final Parser parser = new Parser();

  TDigestCommands(TDigestType digests, Scratch scratch) {
    this.digests = digests;
    this.scratch = scratch;
    this.family = new Family(digests, "tdigest", "tdigest", "2.4.0", MISSING);
  }

  @Override
  public void declare(CommandTable table) {
    Argument compression = integer("compression").after("COMPRESSION").optional();
    table.addLater(
        family
            .write("create", -2, "Creates an empty t-digest.", this::create)
            .categories("fast")
            .arguments(KEY, compression));
    table.addLater(
        family
            .write("add", -3, "Adds observations to a t-digest.", this::add)
            .arguments(KEY, real("value").multiple()));
    table.addLater(
        family
            .write("reset", 2, "Empties a t-digest.", this::reset)
            .categories("fast")
            .arguments(KEY));
    table.addLater(
        family
            .write("merge", -4, "Adds the observations of other t-digests.", this::merge)
            .keys(KeySpec.counted(2, "", "RO", "access"))
            .arguments(
                KEY,
                integer("numkeys"),
                Argument.key("source", 1).multiple(),
                compression,
                Argument.token("override", "OVERRIDE").optional()));
    table.addLater(
        family
            .read("info", 2, "Describes a t-digest.", this::info)
            .categories("fast")
            .arguments(KEY));
    new TDigestQueries(digests, family).declare(table);
  }

  private static long compression(Call call, int argument) {
    return Parser.within(
        call.longArgument(argument, BAD_COMPRESSION), 1, Long.MAX_VALUE, COMPRESSION_RANGE);
  }

  private static void acknowledge(Call call) {
    Family.changed(call);
    call.reply().ok();
  }

  private void create(Call call) {
    if (call.argc() != 2 && call.argc() != 4) {
      throw Family.wrongArity(call);
    }
    if (family.find(call, 1) != 0) {
      throw EXISTS;
    }
    if (call.argc() == 4 && Parser.indexOf(call, 2, COMPRESSION) == 0) {
      throw BAD_KEYWORD;
    }
    long compression = call.argc() == 4 ? compression(call, 3) : DEFAULT_COMPRESSION;
    if (!digests.fits(call, compression)) {
      throw NO_ROOM;
    }
    try (SketchType.Draft digest = digests.draft()) {
      TDigestType.initialize(digest, compression);
      digest.store(call);
    }
    acknowledge(call);
  }

  private void add(Call call) {
    long head = family.headToChange(call);
    long count = call.argc() - 2L;
    long values = scratch.reserve(count * Double.BYTES);
    for (int i = 0; i < count; i++) {
      double value = parser.real(call, 2 + i, BAD_VALUE);
      if (Double.isInfinite(value)) {
        throw NOT_FINITE;
      }
      Layout.putDouble(values + (long) i * Double.BYTES, value);
    }
    digests.reserve(head, count);
    for (long i = 0; i < count; i++) {
      digests.add(head, Layout.getDouble(values + i * Double.BYTES));
    }
    scratch.done();
    acknowledge(call);
  }

  private void reset(Call call) {
    TDigestType.reset(family.headToChange(call));
    acknowledge(call);
  }

  private void merge(Call call) {
    long entry = family.find(call, 1);
    long keys = Parser.within(call.longArgument(2, BAD_KEY_COUNT), 1, Long.MAX_VALUE, NO_KEYS);
    if (keys > call.argc() - 3L) {
      throw Family.wrongArity(call);
    }
    int options = 3 + (int) keys;
    int keyword = Parser.indexOf(call, options, COMPRESSION);
    long compression = keyword == 0 ? 0 : compression(call, Parser.present(call, keyword + 1));
    boolean overrides = Parser.indexOf(call, options, OVERRIDE) != 0;
    if (options < call.argc() && keyword == 0 && !overrides) {
      throw BAD_KEYWORD;
    }
    boolean keepsOwn = entry != 0 && !overrides;
    long[] sources =
        IntStream.range(1, options)
            .filter(key -> key >= 3 || (key == 1 && keepsOwn))
            .mapToLong(key -> family.head(call, key))
            .toArray();
    if (compression == 0) {
      compression =
          keepsOwn
              ? TDigestType.compression(sources[0])
              : LongStream.of(sources).map(TDigestType::compression).max().orElseThrow();
    }
    if (!digests.fits(call, compression)) {
      throw NO_ROOM_TO_MERGE;
    }
    try (SketchType.Draft merged = digests.draft()) {
      long head = TDigestType.initialize(merged, compression);
      for (long source : sources) {
        digests.addAll(head, source);
      }
      if (TDigestType.weight(head) >= TDigestType.WEIGHT_LIMIT) {
        throw OVERFLOW;
      }
      // As in Redis, the result replaces the destination and its TTL.
      merged.store(call);
    }
    acknowledge(call);
  }

  private void info(Call call) {
    long head = family.head(call, 1);
    long weight = (long) TDigestType.weight(head);
    long unmergedWeight = (long) TDigestType.unmergedWeight(head);
    call.reply().map(9);
    field(call, "Compression", TDigestType.compression(head));
    field(call, "Capacity", TDigestType.capacity(head));
    field(call, "Merged nodes", TDigestType.count(head) - TDigestType.unmerged(head));
    field(call, "Unmerged nodes", TDigestType.unmerged(head));
    field(call, "Merged weight", weight - unmergedWeight);
    field(call, "Unmerged weight", unmergedWeight);
    field(call, "Observations", weight);
    field(call, "Total compressions", TDigestType.compressions(head));
    field(call, "Memory usage", REPORTED_HEAD_BYTES + TDigestType.capacity(head) * Centroids.BYTES);
  }
}
