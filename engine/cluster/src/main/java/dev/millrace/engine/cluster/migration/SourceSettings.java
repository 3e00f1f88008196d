package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.ConfiguredLink;
import dev.millrace.engine.net.SocketLayer;

/** Settings for the link to a migration's source, which never skips the RDB. Any thread. */
final class SourceSettings extends ConfiguredLink {
  SourceSettings(Config config, SocketLayer layer) {
    super(config, layer);
  }

  /** Announces no port, or the source would later list this node as an absent replica. */
  @Override
  public int listeningPort() {
    return 0;
  }

  @Override
  public boolean syncLess() {
    return false;
  }
}
