package dev.millrace.engine.timeseries;

import static dev.millrace.engine.timeseries.Arguments.dataError;
import static dev.millrace.engine.timeseries.Arguments.error;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.DuplicatePolicy;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Creates and alters series and their rules.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class Definitions {
  private final SeriesType type;
  private final SeriesSettings settings;
  private final SeriesOptions options;
  private final Scratch scratch;

  Definitions(SeriesType type, SeriesSettings settings, Scratch scratch) {
    this.type = type;
    this.settings = settings;
    this.options = new SeriesOptions(type);
    this.scratch = scratch;
  }

  static void announce(Call call, int key, String event) {
    call.changed();
    call.keyChanged(key);
    call.notify(KeyspaceEvents.MODULE, event, key);
  }

  void create(Call call) {
    options.parse(call);
    if (Arguments.entry(call, 1) != 0) {
      throw dataError("key already exists");
    }
    SeriesOptions.propagateCreation(call, options.create(call, settings.defaultsFor(call)));
    announce(call, 1, "ts.create");
    call.reply().ok();
  }

  /**
   * Creates the series that a sample is written to, with the rules of {@code ts-compaction-policy}.
   */
  long createForSample(Call call) {
    options.parse(call);
    Defaults defaults = settings.defaultsFor(call);
    for (Defaults.DefaultRule rule : defaults.rules()) {
      String key = destinationKey(call, rule);
      if (call.keyspace().hasSlots()
          && !call.isReplayed()
          && SlotHashing.slot(stage(key), key.length()) != SlotHashing.slotOf(call.keyHash(1))) {
        throw new CommandError(
            "CROSSSLOT ts-compaction-policy needs a hash tag in the key, as in {name}");
      }
    }
    long source = options.create(call, defaults);
    SeriesOptions.propagateCreation(call, source);
    call.changed();
    call.keyChanged(1);
    for (Defaults.DefaultRule rule : defaults.rules()) {
      createDestination(call, source, rule, defaults);
    }
    scratch.done();
    return source;
  }

  private static String destinationKey(Call call, Defaults.DefaultRule rule) {
    return new String(call.request().bytes(1), StandardCharsets.ISO_8859_1) + rule.suffix();
  }

  private long stage(String text) {
    long address = scratch.reserve(text.length());
    Memory.put(address, text.getBytes(StandardCharsets.ISO_8859_1), 0, text.length());
    return address;
  }

  private void createDestination(
      Call call, long source, Defaults.DefaultRule rule, Defaults defaults) {
    Database database = call.database();
    String name = destinationKey(call, rule);
    long key = stage(name);
    long hash = call.keyspace().hash(key, name.length());
    if (database.findForWrite(key, name.length(), hash) != 0) {
      return;
    }
    long entry =
        type.create(database, key, name.length(), hash, defaults.encoding(), defaults.chunkSize());
    call.keyChanged(database, key, name.length(), hash);
    long series = Series.of(entry);
    Series.retention(series, rule.retention());
    // Redis leaves the policy unset, which a propagated TS.CREATE cannot express.
    Series.policy(series, call.isReplayed() ? DuplicatePolicy.UNSET : defaults.policy());
    options.appendLabels(call, series);
    for (String text :
        List.of(
            "aggregation",
            rule.aggregator().title,
            "time_bucket",
            Long.toString(rule.duration()))) {
      type.appendLabelText(series, stage(text), text.length());
    }
    type.index.add(database, entry);
    type.links.create(
        database, source, entry, rule.aggregator(), rule.duration(), rule.alignment());
    SeriesOptions.propagateCreation(call, entry);
    call.effect(7)
        .argument("TS.CREATERULE")
        .argument(call.address(1), call.length(1))
        .argument(Entry.keyAddress(entry), Entry.keyLength(entry))
        .argument("AGGREGATION")
        .argument(rule.aggregator().word)
        .argument(rule.duration())
        .argument(rule.alignment());
  }

  void alter(Call call) {
    options.parse(call);
    long entry = Arguments.existing(call, 1, type);
    call.database().aboutToChange(call.keyHash(1));
    options.applyTo(call, entry);
    announce(call, 1, "ts.alter");
    call.reply().ok();
  }

  void createRule(Call call) {
    if (call.argc() < 6 || call.argc() > 7 || !Keyword.AGGREGATION.isAt(call, 3)) {
      throw Arguments.wrongArity(call);
    }
    if (call.text(4).contains(",")) {
      throw error("CREATERULE requires exactly one aggregation type");
    }
    Aggregator aggregator =
        Arguments.aggregator(call.address(4), call.length(4), "Unknown aggregation type");
    long duration = Arguments.duration(call, 5);
    long alignment =
        call.argc() == 6 ? 0 : Arguments.time(call, 6, error("Couldn't parse alignTimestamp"));
    if (Memory.compare(call.address(1), call.length(1), call.address(2), call.length(2)) == 0) {
      throw error("the source key and destination key should be different");
    }
    Database database = call.database();
    long source = Arguments.existing(call, 1, type);
    type.links.expirePartners(database, source);
    if (type.links.sourceOf(database, source) != 0) {
      throw dataError("the source key already has a source rule");
    }
    long destination = Arguments.existing(call, 2, type);
    type.links.expirePartners(database, destination);
    if (type.links.count(database, destination) > 0) {
      throw dataError("the destination key already has a dst rule");
    }
    if (type.links.sourceOf(database, destination) != 0) {
      throw dataError("the destination key already has a src rule");
    }
    type.links.create(database, source, destination, aggregator, duration, alignment);
    announce(call, 1, "ts.createrule:src");
    announce(call, 2, "ts.createrule:dest");
    call.reply().ok();
  }

  void deleteRule(Call call) {
    long source = Arguments.existing(call, 1, type);
    long destination = Arguments.entry(call, 2);
    if (destination == 0
        || !type.isSeries(destination)
        || type.links.sourceOf(call.database(), destination) != source) {
      throw dataError("compaction rule does not exist");
    }
    type.links.delete(call.database(), source, destination);
    announce(call, 1, "ts.deleterule:src");
    announce(call, 2, "ts.deleterule:dest");
    call.reply().ok();
  }
}
