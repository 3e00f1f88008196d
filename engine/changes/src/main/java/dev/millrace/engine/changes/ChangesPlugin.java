package dev.millrace.engine.changes;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.Declarations.Trait;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The change data capture plugin. It exposes the change stream under {@code change-stream-key}, and
 * is inactive if that is not set.
 */
public final class ChangesPlugin implements Plugin {
  private static final long RETENTION_BYTES = 4L << 30;

  private @Nullable TextDirective key;
  private @Nullable NumberDirective retention;
  private @Nullable Interceptor interceptor;
  private @Nullable Reader reader;

  @Override
  public void declare(Declarations directives) {
    key = directives.text("change-stream-key", "", Trait.IMMUTABLE);
    retention = directives.memory("change-stream-retention", RETENTION_BYTES, 0, Long.MAX_VALUE);
  }

  @Override
  public void prepare(Config config) throws IOException {
    // The field 'key' is null if an application embeds the server without declaring this plugin's
    // directives.
    if (key == null || key.value().isEmpty()) {
      return;
    }
    if (!config.persistence.appendonly.value()) {
      throw new IOException("change-stream-key requires the AOF: set appendonly yes");
    }
    interceptor = new Interceptor(key.bytes());
  }

  @Override
  public CommandHandler around(String command, CommandHandler handler) {
    return interceptor == null ? handler : interceptor.around(command, handler);
  }

  @Override
  public void initialize(PluginContext server) {
    if (interceptor != null && key != null && retention != null) {
      reader = new Reader(server, key.bytes(), retention::value);
      interceptor.serve(server, reader);
    }
  }

  @Override
  public void recovered() {
    if (reader != null) {
      reader.start();
    }
  }

  @Override
  public void endOfRound() {
    if (reader != null) {
      reader.endOfRound();
    }
  }

  @Override
  public @Nullable String promotionObstacle() {
    return reader == null ? null : reader.promotionObstacle();
  }

  @Override
  public List<InfoSection> sections() {
    Reader current = reader;
    return current == null
        ? List.of()
        : List.of(InfoSection.of("Changes", current.groups()::write));
  }

  @Override
  public void stop() {
    if (reader != null) {
      reader.close();
    }
  }
}
