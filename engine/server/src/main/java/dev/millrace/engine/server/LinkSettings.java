package dev.millrace.engine.server;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.ConfiguredLink;
import java.util.function.Supplier;

/** The link to the master that this server follows, which is told where clients connect to. */
final class LinkSettings extends ConfiguredLink {
  private final Config config;
  private final Entrances entrances;
  private final Supplier<String> nodeName;

  /**
   * Asks the configuration each time.
   *
   * @param nodeName the name by which masters are to know us
   */
  LinkSettings(Config config, Entrances entrances, Supplier<String> nodeName) {
    super(config, entrances.tls().layer(config.tls.replication));
    this.config = config;
    this.entrances = entrances;
    this.nodeName = nodeName;
  }

  @Override
  public String nodeName() {
    return nodeName.get();
  }

  @Override
  public long retryMillis() {
    // Who is silent for as long as the timeout is not waited for any more.
    return nodeName().isEmpty() ? super.retryMillis() : config.consensus.timeout.value() / 4;
  }

  @Override
  public int listeningPort() {
    int announced = config.replication.replicaAnnouncePort.intValue();
    if (announced != 0) {
      return announced;
    }
    int secure = config.tls.replication.value() ? entrances.network().tlsPort() : 0;
    return secure != 0 ? secure : entrances.network().port();
  }
}
