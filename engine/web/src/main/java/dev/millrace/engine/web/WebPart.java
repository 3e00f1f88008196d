package dev.millrace.engine.web;

import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.Declarations.Trait;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.part.ServerPart;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Serves HTTP where {@code http-port} says so; else nothing of it is made. */
public final class WebPart implements ServerPart {
  private static final int PORT_MAX = 65_535;

  private @Nullable NumberDirective port;
  private @Nullable TextDirective address;
  private @Nullable WebServer server;

  @Override
  public boolean joins(Mode mode) {
    return mode.keepsData() || mode == Mode.VOTER;
  }

  @Override
  public void declare(Declarations directives) {
    port = directives.integer("http-port", 0, 0, PORT_MAX, Trait.IMMUTABLE);
    address = directives.text("http-bind", "127.0.0.1", Trait.IMMUTABLE);
  }

  @Override
  public void settle(PartContext around) throws IOException {
    // Whoever starts a server in a program may have declared no directives of parts.
    int wanted = port == null ? 0 : port.intValue();
    if (wanted != 0) {
      Questions questions = new Questions(around);
      server = new WebServer(Objects.requireNonNull(address).value(), wanted, questions);
    }
  }

  @Override
  public void close() {
    if (server != null) {
      server.close();
    }
  }
}
