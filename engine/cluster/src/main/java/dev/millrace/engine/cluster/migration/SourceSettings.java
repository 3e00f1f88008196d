package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.ConfiguredLink;
import dev.millrace.engine.net.SocketLayer;

/**
 * Settings for the replication link to a slot migration's source. Unlike a replica's link, it never
 * uses {@code sync-less} to skip the RDB. Any thread.
 */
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
