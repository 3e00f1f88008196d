package dev.millrace.engine.timeseries;

import static dev.millrace.engine.timeseries.Arguments.error;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.timeseries.store.DuplicatePolicy;
import dev.millrace.engine.timeseries.store.Encoding;
import dev.millrace.engine.timeseries.store.Labels;
import dev.millrace.engine.timeseries.store.Name;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;
import org.jspecify.annotations.Nullable;

/**
 * The options of TS.CREATE and TS.ALTER, which the commands that create a series on the way have
 * too.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class SeriesOptions {
  private static final int FIRST = 2;
  private static final int ABSENT = -1;
  private static final CommandError BAD_RETENTION = error("Couldn't parse RETENTION");
  private static final CommandError BAD_CHUNK_SIZE = error("Couldn't parse CHUNK_SIZE");
  private static final CommandError BAD_IGNORE = error("Couldn't parse IGNORE");

  private final SeriesType type;
  private final Arguments arguments = new Arguments();
  private int labelsAt;
  private long retention;
  private int chunkSize;
  private @Nullable Encoding encoding;
  private DuplicatePolicy policy = DuplicatePolicy.UNSET;
  private long ignoreTime;
  private double ignoreValue;

  SeriesOptions(SeriesType type) {
    this.type = type;
  }

  void parse(Call call) {
    parseLabels(call);
    int at = Keyword.RETENTION.find(call, FIRST);
    retention = at == 0 ? ABSENT : Arguments.integer(call, at + 1, BAD_RETENTION);
    if (at != 0 && retention < 0) {
      throw new CommandError("TSDB: Couldn't parse RETENTION");
    }
    at = Keyword.CHUNK_SIZE.find(call, FIRST);
    long bytes = at == 0 ? ABSENT : Arguments.integer(call, at + 1, BAD_CHUNK_SIZE);
    if (at != 0
        && (bytes < Series.CHUNK_SIZE_MIN
            || bytes > Series.CHUNK_SIZE_MAX
            || bytes % Long.BYTES != 0)) {
      throw error(Defaults.BAD_CHUNK_SIZE);
    }
    chunkSize = (int) bytes;
    encoding = parseEncoding(call);
    at = Keyword.DUPLICATE_POLICY.find(call, FIRST);
    policy = at == 0 ? DuplicatePolicy.UNSET : Arguments.policy(call, at + 1);
    at = Keyword.IGNORE.find(call, FIRST);
    ignoreTime = at == 0 ? ABSENT : Arguments.integer(call, at + 1, BAD_IGNORE);
    ignoreValue = at == 0 ? 0 : arguments.real(call, at + 2, BAD_IGNORE);
    if (at != 0 && (ignoreTime < 0 || ignoreValue < 0)) {
      throw error("IGNORE arguments cannot be negative");
    }
  }

  private void parseLabels(Call call) {
    labelsAt = Keyword.LABELS.find(call, FIRST);
    for (int i = labelsAt + 2; labelsAt != 0 && i < call.argc(); i += 2) {
      long value = call.address(i);
      long end = value + call.length(i);
      if (call.length(i - 1) == 0
          || value == end
          || Arguments.find('(', value, end) < end
          || Arguments.find(')', value, end) < end
          || Arguments.find(',', value, end) < end) {
        throw error("Couldn't parse LABELS");
      }
    }
  }

  private static @Nullable Encoding parseEncoding(Call call) {
    int at = Keyword.ENCODING.find(call, FIRST);
    if (at == 0) {
      // The older spelling has no keyword.
      return Keyword.COMPRESSED.find(call, FIRST) != 0
          ? Encoding.COMPRESSED
          : Keyword.UNCOMPRESSED.find(call, FIRST) != 0 ? Encoding.UNCOMPRESSED : null;
    }
    if (Keyword.COMPRESSED.isAt(call, at + 1)) {
      return Encoding.COMPRESSED;
    }
    if (Keyword.UNCOMPRESSED.isAt(call, at + 1)) {
      return Encoding.UNCOMPRESSED;
    }
    throw at + 1 == call.argc() ? Arguments.wrongArity(call) : error("unknown ENCODING parameter");
  }

  /** Creates a series at the command's key, and returns its entry. */
  long create(Call call, Defaults defaults) {
    long entry =
        type.create(
            call.database(),
            call.address(1),
            call.length(1),
            call.keyHash(1),
            encoding == null ? defaults.encoding() : encoding,
            chunkSize == ABSENT ? defaults.chunkSize() : chunkSize);
    long series = Series.of(entry);
    Series.retention(series, defaults.retention());
    Series.policy(series, defaults.policy());
    Series.ignore(series, defaults.ignoreTime(), defaults.ignoreValue());
    applyTo(call, entry);
    return entry;
  }

  /** Sets the options that were given. The encoding of a series never changes. */
  void applyTo(Call call, long entry) {
    long series = Series.of(entry);
    if (retention != ABSENT) {
      Series.retention(series, retention);
    }
    if (chunkSize != ABSENT) {
      Series.chunkSize(series, chunkSize);
    }
    if (policy != DuplicatePolicy.UNSET) {
      Series.policy(series, policy);
    }
    if (ignoreTime != ABSENT) {
      Series.ignore(series, ignoreTime, ignoreValue);
    }
    if (labelsAt != 0) {
      type.clearLabels(series);
      appendLabels(call, series);
      type.index.add(call.database(), entry);
    }
  }

  void appendLabels(Call call, long series) {
    for (int i = labelsAt + 2; labelsAt != 0 && i < call.argc(); i += 2) {
      type.appendLabelText(series, call.address(i - 1), call.length(i - 1));
      type.appendLabelText(series, call.address(i), call.length(i));
    }
  }

  /**
   * Propagates a new series with every option, so that no replica and no replay uses its own
   * defaults.
   */
  static void propagateCreation(Call call, long entry) {
    long series = Series.of(entry);
    int labels = Labels.count(series);
    Effects effect = call.effect(13 + (labels == 0 ? 0 : 1 + 2 * labels));
    effect.argument("TS.CREATE").argument(Entry.keyAddress(entry), Entry.keyLength(entry));
    effect.argument("RETENTION").argument(Series.retention(series));
    effect.argument("ENCODING").argument(Series.encoding(series).name());
    effect.argument("CHUNK_SIZE").argument(Series.chunkSize(series));
    effect.argument("DUPLICATE_POLICY").argument(Series.policy(series).name());
    effect
        .argument("IGNORE")
        .argument(Series.ignoreTime(series))
        .argumentScore(Series.ignoreValue(series));
    if (labels > 0) {
      effect.argument("LABELS");
    }
    for (long label = Labels.first(series); label != 0; label = Labels.next(series, label)) {
      long value = Labels.value(label);
      effect
          .argument(Name.address(label), Name.length(label))
          .argument(Name.address(value), Name.length(value));
    }
  }
}
