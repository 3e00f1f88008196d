package dev.millrace.engine.web;

import dev.millrace.engine.config.BooleanDirective;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.Declarations.Trait;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Serves HTTP if {@code http-port} is set. */
public final class WebPlugin implements Plugin {
  private static final int PORT_MAX = 65_535;

  private @Nullable NumberDirective port;
  private @Nullable TextDirective address;
  private @Nullable TextDirective password;
  private @Nullable BooleanDirective keyNames;
  private @Nullable WebServer server;

  @Override
  public boolean appliesTo(Mode mode) {
    return true;
  }

  @Override
  public void declare(Declarations directives) {
    port = directives.integer("http-port", 0, 0, PORT_MAX, Trait.IMMUTABLE);
    address = directives.text("http-bind", "127.0.0.1", Trait.IMMUTABLE);
    password = directives.text("http-password", "", Trait.SENSITIVE);
    keyNames = directives.bool("http-key-names", false);
  }

  @Override
  public void initialize(PluginContext context) throws IOException {
    // The port is null if declare() was never called, which can happen in an embedded server.
    if (port != null && port.intValue() != 0) {
      server =
          new WebServer(
              context,
              Objects.requireNonNull(address).value(),
              port.intValue(),
              Objects.requireNonNull(password)::bytes,
              Objects.requireNonNull(keyNames)::value);
    }
  }

  @Override
  public void stop() {
    if (server != null) {
      server.close();
    }
  }
}
