package dev.millrace.engine.offline;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigFileException;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.config.ServerArguments;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Builds the configuration for tools that read an AOF without a server. */
public final class ToolConfig {
  private ToolConfig() {}

  /**
   * Returns the default configuration with overrides.
   *
   * @param directives the overrides, as on a server's command line
   */
  public static Config with(List<String> directives) throws IOException {
    Config config = new Config();
    try {
      new ConfigLoader(config, Release.PRODUCT)
          .load(ServerArguments.parse(directives), InputStream.nullInputStream());
      return config;
    } catch (ConfigFileException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
