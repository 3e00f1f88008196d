package dev.millrace.engine.timeseries;

import static java.util.stream.Collectors.joining;

import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.value.SourceFact;
import dev.millrace.engine.value.StockSource;
import java.io.IOException;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Defaults} of a stock server, which it does not propagate: each changed directive as
 * {@code name=value}, separated by commas.
 */
final class SourceDefaults implements SourceFact {
  static final String AUX = "millrace-ts-defaults";

  @Override
  public String auxField() {
    return AUX;
  }

  @Override
  public String infoField() {
    return "ts_source_defaults";
  }

  @Override
  public @Nullable String of(StockSource source) throws IOException {
    if (!source.server().isEmpty() && source.moduleVersion(SeriesCommands.MODULE.name()) < 0) {
      return null;
    }
    StringJoiner changed = new StringJoiner(",");
    for (Defaults.Setting setting : Defaults.Setting.values()) {
      String value = source.setting(setting.directive);
      if (!value.isEmpty() && !value.equals(setting.initial)) {
        changed.add(setting.directive + "=" + strictForm(setting, value));
      }
    }
    return changed.toString();
  }

  /** Bases store the value, and it is compared as text with what a master reports later. */
  private static String strictForm(Defaults.Setting setting, String value) {
    return switch (setting) {
      case IGNORE_MAX_VAL_DIFF -> value.replaceFirst("^\\+", "");
      case COMPACTION_POLICY ->
          Stream.of(value.split(";", -1)).map(Defaults::strictRule).collect(joining(";"));
      default -> value;
    };
  }

  @Override
  public boolean createsUnnamedKeys(SourceFacts facts) {
    return !text(facts, Defaults.Setting.COMPACTION_POLICY).isEmpty();
  }

  static String text(SourceFacts facts, Defaults.Setting setting) {
    String prefix = setting.directive + "=";
    return Stream.of(facts.get(AUX).split(",", -1))
        .filter(pair -> pair.startsWith(prefix))
        .map(pair -> pair.substring(prefix.length()))
        .findAny()
        .orElse(setting.initial);
  }
}
