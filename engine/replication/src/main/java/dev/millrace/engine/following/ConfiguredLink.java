package dev.millrace.engine.following;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.delay.DelayAtStart;
import dev.millrace.engine.net.SocketLayer;
import dev.millrace.engine.persistence.files.DiskUse;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Master link settings that are read from the live configuration. Thread-safe. */
public class ConfiguredLink implements MasterLinkSettings {
  private static final long RETRY_MILLIS = 1000;

  private final Config config;
  private final SocketLayer layer;

  /**
   * Creates the settings.
   *
   * @param layer plain TCP or TLS for connections to masters
   */
  public ConfiguredLink(Config config, SocketLayer layer) {
    this.config = config;
    this.layer = layer;
  }

  @Override
  public final int timeoutSeconds() {
    return config.replication.replTimeout.intValue();
  }

  @Override
  public int listeningPort() {
    return config.network.port.intValue();
  }

  @Override
  public long retryMillis() {
    return RETRY_MILLIS;
  }

  @Override
  public final boolean isSynchronous() {
    return config.consensus.isOn();
  }

  @Override
  public String nodeName() {
    return "";
  }

  @Override
  public final SocketLayer layer() {
    return layer;
  }

  @Override
  public final String sourceAddress() {
    return config.network.bindSourceAddr.value();
  }

  @Override
  public final String announcedAddress() {
    return config.replication.replicaAnnounceIp.value();
  }

  @Override
  public final boolean rdbChannel() {
    return config.replication.replRdbChannel.value();
  }

  @Override
  public final boolean compresses() {
    return config.replication.asksForCompression();
  }

  @Override
  public boolean syncLess() {
    return config.replication.replSyncLess.value();
  }

  @Override
  public boolean isDelayed() {
    return DelayAtStart.isEnabled(config);
  }

  @Override
  public final long streamAheadBytesMax() {
    return config.replication.replicaFullSyncBufferLimit.value();
  }

  @Override
  public final @Nullable Path directory() {
    return DiskUse.scratchDirectory(config.persistence);
  }

  @Override
  public final String user() {
    return config.replication.masteruser.value();
  }

  @Override
  public final byte[] password() {
    return config.replication.masterauth.bytes();
  }
}
