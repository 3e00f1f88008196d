package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.config.BooleanDirective;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.keyspace.SourceFacts;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The {@code ts-*} directives. Any thread may read them. */
final class SeriesSettings {
  private static final List<Defaults.Setting> SETTINGS = List.of(Defaults.Setting.values());

  final NumberDirective replySamplesMax;
  final NumberDirective scanSamplesMax;
  final BooleanDirective shardLocalQueries;
  private final Map<Defaults.Setting, TextDirective> texts = new EnumMap<>(Defaults.Setting.class);

  /**
   * The defaults that were last used, and the facts that they came from; null for the directives.
   */
  private record Parsed(@Nullable SourceFacts facts, List<String> texts, Defaults defaults) {}

  private volatile @Nullable Parsed parsed;

  SeriesSettings(Declarations declare) {
    for (Defaults.Setting setting : Defaults.Setting.values()) {
      texts.put(setting, declare.text(setting.directive, setting.initial, setting::accept));
    }
    replySamplesMax = declare.integer("ts-max-reply-samples", 10_000_000, 1, Long.MAX_VALUE);
    scanSamplesMax = declare.integer("ts-max-scan-samples", 100_000_000, 1, Long.MAX_VALUE);
    shardLocalQueries = declare.bool("ts-shard-local-queries", false);
    // These two configure Redis's queries across shards, and have no effect.
    declare.integer("ts-num-threads", 3, 1, 16);
    declare.text("ts-libmr-protocol", "INTERNAL");
  }

  /** The defaults of the server on which a command first ran. */
  Defaults defaultsFor(Call call) {
    SourceFacts facts = call.client().isMasterOrInternal() ? call.keyspace().sourceFacts() : null;
    Parsed last = parsed;
    boolean isCurrent = last != null && Objects.equals(last.facts, facts);
    for (int i = 0; last != null && i < SETTINGS.size(); i++) {
      isCurrent &= last.texts.get(i).equals(textOf(SETTINGS.get(i)));
    }
    if (last == null || !isCurrent) {
      try {
        last =
            new Parsed(
                facts,
                SETTINGS.stream().map(this::textOf).toList(),
                Defaults.of(setting ->
                    facts == null ? textOf(setting) : SourceDefaults.text(facts, setting)));
      } catch (ConfigException e) {
        throw Arguments.error("the source has an unsupported default: " + e.text());
      }
      parsed = last;
    }
    return last.defaults;
  }

  private String textOf(Defaults.Setting setting) {
    return Objects.requireNonNull(texts.get(setting)).text();
  }
}
