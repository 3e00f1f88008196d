package dev.millrace.engine.timeseries;

import static dev.millrace.engine.timeseries.Arguments.dataError;
import static dev.millrace.engine.timeseries.Arguments.error;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.timeseries.store.DuplicatePolicy;
import dev.millrace.engine.timeseries.store.Rule;
import dev.millrace.engine.timeseries.store.SampleStore;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;
import java.nio.charset.StandardCharsets;

/**
 * The commands that add and delete samples. Only samples that were stored are propagated, each with
 * its time.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class SampleWrites {
  private static final CommandError NOT_A_SERIES = dataError("the key is not a TSDB key");
  private static final CommandError BAD_TIME = error("invalid timestamp");
  private static final CommandError NEGATIVE_TIME =
      error("invalid timestamp, must be a nonnegative integer");
  private static final CommandError BAD_INCREMENT = error("invalid increase/decrease value");
  private static final CommandError TOO_OLD = dataError("Timestamp is older than retention");
  private static final CommandError DUPLICATE =
      dataError(
          "Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or"
              + " either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM");
  private static final byte[] ADD = "TS.ADD".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] TIMESTAMP = "TIMESTAMP".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ON_DUPLICATE = "ON_DUPLICATE".getBytes(StandardCharsets.US_ASCII);

  private final SeriesType type;
  private final SeriesSettings settings;
  private final Definitions definitions;
  private final Downsampling rules;
  private final Arguments arguments = new Arguments();

  /** The key arguments of the samples that TS.MADD has stored and not yet propagated. */
  private final Longs stored = new Longs();

  private long estimatedTimes;

  /** The hash of the key of the last {@link #find}. */
  private long hash;

  SampleWrites(SeriesType type, SeriesSettings settings, Definitions definitions) {
    this.type = type;
    this.settings = settings;
    this.definitions = definitions;
    this.rules = new Downsampling(type);
    type.onClose(stored::close);
  }

  /** The number of samples that a stock server propagated without their time. */
  long estimatedTimes() {
    return estimatedTimes;
  }

  private long find(Call call, int key) {
    hash = call.keyHash(key);
    return call.database().findForWrite(call.address(key), call.length(key), hash);
  }

  private static boolean isNow(Call call, int argument) {
    return Arguments.isSymbol(call, argument, '*');
  }

  private static long time(Call call, int argument) {
    long time =
        argument < call.argc() && isNow(call, argument)
            ? call.nowMillis()
            : Arguments.integer(call, argument, BAD_TIME);
    if (time < 0) {
      throw NEGATIVE_TIME;
    }
    return time;
  }

  /**
   * Skips a write to a missing key if {@code skip-unsupported-types} may have left out its series.
   * Creating the key would give a part of that series.
   */
  private boolean skips(Call call, int key) {
    SkippedData skipped = call.keyspace().skipped();
    if (!SkippedKeys.mayBeNamedBy(call) || !skipped.lacksKeysOf(type.name())) {
      return false;
    }
    skipped.count(SkippedData.Kind.COMMANDS, type.name(), call.address(key), call.length(key));
    call.reply().ok();
    return true;
  }

  private DuplicatePolicy policyOf(Call call, long entry) {
    DuplicatePolicy own = Series.policy(Series.of(entry));
    return own == DuplicatePolicy.UNSET ? settings.defaultsFor(call).policy() : own;
  }

  void add(Call call) {
    double value = arguments.value(call, 3);
    long time = time(call, 2);
    long entry = find(call, 1);
    boolean isNew = entry == 0;
    if (isNew && skips(call, 1)) {
      return;
    }
    if (!isNew && !type.isSeries(entry)) {
      throw NOT_A_SERIES;
    }
    entry = isNew ? definitions.createForSample(call) : entry;
    int option = isNew ? 0 : Keyword.ON_DUPLICATE.find(call, 4);
    DuplicatePolicy policy =
        option == 0 ? policyOf(call, entry) : Arguments.policy(call, option + 1);
    if (store(call, 1, entry, time, value, policy)) {
      boolean isOwnPolicy = policy == Series.policy(Series.of(entry));
      // Collectors send all labels with every sample. The stream does not need them.
      if (isNew || call.argc() > 4 || isNow(call, 2) || !isOwnPolicy) {
        propagateOne(call, 1, isOwnPolicy ? DuplicatePolicy.UNSET : policy);
      }
    }
  }

  private static void propagateOne(Call call, int key, DuplicatePolicy override) {
    Effects effect = call.effect(override == DuplicatePolicy.UNSET ? 4 : 6).argument(ADD);
    appendSample(call, key, effect);
    if (override != DuplicatePolicy.UNSET) {
      effect.argument(ON_DUPLICATE).argument(Arguments.wordOf(override));
    }
  }

  private static void appendSample(Call call, int key, Effects effect) {
    effect
        .argument(call.address(key), call.length(key))
        .argument(time(call, key + 1))
        .argument(call.address(key + 2), call.length(key + 2));
  }

  void addMany(Call call) {
    if (call.argc() % 3 != 1) {
      throw Arguments.wrongArity(call);
    }
    call.reply().array(call.argc() / 3);
    stored.clear();
    boolean hasAllTimes = true;
    CommandError failure = null;
    for (int key = 1; key < call.argc(); key += 3) {
      try {
        addOneOfMany(call, key);
        hasAllTimes &= !isNow(call, key + 1);
      } catch (CommandError e) {
        failure = e;
        call.reply().error(e.reply());
      }
    }
    if (!hasAllTimes || stored.size() < call.argc() / 3) {
      propagateStored(call);
    }
    if (failure != null && call.client().isMasterOrInternal()) {
      // The source stored every one of these samples (law L5).
      throw failure;
    }
  }

  private void addOneOfMany(Call call, int key) {
    double value = arguments.value(call, key + 2);
    long time = time(call, key + 1);
    long entry = find(call, key);
    if (entry == 0 && skips(call, key)) {
      return;
    }
    if (entry == 0 || !type.isSeries(entry)) {
      throw NOT_A_SERIES;
    }
    DuplicatePolicy policy = policyOf(call, entry);
    if (!store(call, key, entry, time, value, policy)) {
      return;
    }
    if (policy == Series.policy(Series.of(entry))) {
      stored.add(key);
    } else {
      // TS.MADD cannot name the default policy that was used.
      propagateStored(call);
      propagateOne(call, key, policy);
    }
  }

  private void propagateStored(Call call) {
    if (stored.size() > 0) {
      Effects effect =
          call.effect(1 + 3 * (int) stored.size()).argument(call.command().nameBytes());
      for (int i = 0; i < stored.size(); i++) {
        appendSample(call, (int) stored.get(i), effect);
      }
      stored.clear();
    }
  }

  /** TS.INCRBY with the sign 1, and TS.DECRBY with -1. */
  void increment(Call call, int sign) {
    long entry = find(call, 1);
    if (entry == 0 && skips(call, 1)) {
      return;
    }
    double amount = arguments.real(call, 2, BAD_INCREMENT);
    int option = Keyword.TIMESTAMP.find(call, 3);
    long time = option == 0 ? call.nowMillis() : time(call, option + 1);
    if (entry != 0 && !type.isSeries(entry)) {
      throw Arguments.WRONG_TYPE;
    }
    entry = entry == 0 ? definitions.createForSample(call) : entry;
    long series = Series.of(entry);
    if (call.client().isMasterOrInternal() && (option == 0 || isNow(call, option + 1))) {
      time =
          Math.max(
              call.client().options().writtenMillis(call.nowMillis()), Series.lastTime(series));
      estimatedTimes++;
    }
    if (time < Series.lastTime(series)) {
      throw CommandError.ofData(
          "TSDB: timestamp must be equal to or higher than the maximum existing timestamp");
    }
    if (Double.isNaN(Series.lastValue(series))) {
      throw dataError("cannot increment/decrement NaN value");
    }
    if (store(
        call, 1, entry, time, Series.lastValue(series) + sign * amount, DuplicatePolicy.LAST)) {
      // Not as TS.ADD with the result, because that cannot express an infinite sum.
      call.effect(5)
          .argument(call.command().nameBytes())
          .argument(call.address(1), call.length(1))
          .argument(call.address(2), call.length(2))
          .argument(TIMESTAMP)
          .argument(time);
    }
  }

  /** Stores a sample, runs the rules and replies. Returns false if IGNORE dropped the sample. */
  private boolean store(
      Call call, int key, long entry, long time, double value, DuplicatePolicy policy) {
    long series = Series.of(entry);
    if (time < Series.retainedFrom(series) && !call.client().isMasterOrInternal()) {
      throw TOO_OLD;
    }
    if (policy == DuplicatePolicy.LAST && isIgnored(call, entry, time, value)) {
      call.reply().integer(Series.lastTime(series));
      return false;
    }
    boolean isNewest = SampleStore.isNewest(series, time);
    call.database().aboutToChange(hash);
    if (!type.samples.put(series, time, value, policy)) {
      throw DUPLICATE;
    }
    if (isNewest) {
      rules.appended(call, entry, time, value);
    } else {
      rules.inserted(call, entry, time);
    }
    Definitions.announce(call, key, call.command().step() == 1 ? call.command().name() : "ts.add");
    call.reply().integer(time);
    return true;
  }

  private boolean isIgnored(Call call, long entry, long time, double value) {
    long series = Series.of(entry);
    long elapsed = time - Series.lastTime(series);
    return elapsed >= 0
        && elapsed <= Series.ignoreTime(series)
        && Series.count(series) > 0
        && Math.abs(value - Series.lastValue(series)) <= Series.ignoreValue(series)
        && type.links.sourceOf(call.database(), entry) == 0;
  }

  void delete(Call call) {
    long from = Arguments.from(call, 2);
    long to = Arguments.to(call, 3);
    long entry = Arguments.existing(call, 1, type);
    long series = Series.of(entry);
    for (long rule = Series.firstRule(series); rule != 0; rule = Rule.next(rule)) {
      if (Downsampling.start(rule, from) < Series.retainedFrom(series)
          && type.links.destinationOf(call.database(), entry, rule) != 0) {
        throw dataError(
            "When a series has compactions, deleting samples or compaction buckets beyond the"
                + " series retention period is not possible");
      }
    }
    long formerLast = Series.lastTime(series);
    boolean wasEmpty = Series.count(series) == 0;
    call.database().aboutToChange(call.keyHash(1));
    long deleted = type.samples.delete(series, from, to);
    if (!wasEmpty) {
      rules.deleted(call, entry, from, to, formerLast);
    }
    Definitions.announce(call, 1, "ts.del");
    call.reply().integer(deleted);
  }
}
