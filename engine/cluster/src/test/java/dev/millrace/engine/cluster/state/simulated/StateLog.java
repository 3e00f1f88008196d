package dev.millrace.engine.cluster.state.simulated;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.millrace.engine.cluster.state.Cluster;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/** Copies the nodes' log messages into the simulation trace, replacing node IDs with names. */
final class StateLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private static final Logger LOGGER =
      (Logger) LoggerFactory.getLogger(Cluster.class.getPackageName());

  private static final Pattern NODE = Pattern.compile("([0-9a-f]{40})( \\([^)]*\\))?");

  private final Network network;

  StateLog(Network network) {
    this.network = network;
    LOGGER.setAdditive(false);
    LOGGER.setLevel(Level.INFO);
    LOGGER.addAppender(this);
    start();
  }

  @Override
  protected void append(ILoggingEvent event) {
    network.trace(named(event.getFormattedMessage()));
  }

  /** Replaces the node IDs in the text with node names. */
  String named(String text) {
    return NODE.matcher(text).replaceAll(found -> name(found.group(1)));
  }

  private String name(String id) {
    for (SimulatedNode node : network.nodes) {
      if (!node.cluster().nodes().all().isEmpty() && node.self().id().equals(id)) {
        return node.name;
      }
    }
    return id;
  }

  @Override
  public void close() {
    LOGGER.detachAppender(this);
  }
}
