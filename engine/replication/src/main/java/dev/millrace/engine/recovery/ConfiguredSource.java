package dev.millrace.engine.recovery;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.value.StockSource;

/** A source that cannot be asked, such as an imported AOF. This server's directives describe it. */
public record ConfiguredSource(Config config, String baseVersion) implements StockSource {
  @Override
  public String ownSetting(String directive) {
    Directive declared = config.find(directive);
    return declared == null ? "" : declared.text();
  }
}
