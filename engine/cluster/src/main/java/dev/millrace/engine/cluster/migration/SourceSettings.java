package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.ConfiguredLink;
import dev.millrace.engine.net.SocketLayer;

/** The link to the source of a move: the dataset is what it is about. Any thread. */
final class SourceSettings extends ConfiguredLink {
  SourceSettings(Config config, SocketLayer layer) {
    super(config, layer);
  }

  /** None, or the source would remember this node as a replica that went away. */
  @Override
  public int listeningPort() {
    return 0;
  }

  @Override
  public boolean syncLess() {
    return false;
  }
}
