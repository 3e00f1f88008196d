package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.ConfiguredLink;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;

/**
 * Settings for the replication link to the source of a slot migration. This link ignores {@code
 * sync-less}, because an import always needs the source's RDB. Any thread.
 */
final class SourceSettings extends ConfiguredLink {
  private final Machine machine;

  SourceSettings(Machine machine, Config config, SocketLayer layer) {
    super(config, layer);
    this.machine = machine;
  }

  @Override
  public Machine machine() {
    return machine;
  }

  /**
   * Returns 0, so that no port is announced. With a port, the source would take this node for a
   * real replica, and list it as absent after the import.
   */
  @Override
  public int listeningPort() {
    return 0;
  }

  @Override
  public boolean syncLess() {
    return false;
  }
}
