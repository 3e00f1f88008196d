package dev.millrace.engine.startup;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.start.RecoveryOptions;
import dev.millrace.engine.config.Config;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** What the recovery at a start may accept, by the role in which the server starts. */
final class StartTerms {
  private StartTerms() {}

  static RecoveryOptions of(Config config) throws IOException {
    boolean asMaster = !config.replication.replicaof.value().isSet();
    return new RecoveryOptions(asMaster, hasMaster(config));
  }

  /** Whether another server can supply what the files lack. */
  static boolean hasMaster(Config config) throws IOException {
    // A node with voters reports its loss, and they then elect another one.
    return config.replication.replicaof.value().isSet()
        || config.consensus.isOn()
        || isClusterReplica(config);
  }

  /** The cluster plugin reads its file only after the recovery. */
  private static boolean isClusterReplica(Config config) throws IOException {
    if (!config.cluster.enabled.value()) {
      return false;
    }
    Path nodes = config.persistence.directory().resolve(config.cluster.configFile.value());
    return new String(WholeFile.readIfExists(nodes), StandardCharsets.ISO_8859_1)
        .contains(" myself,slave");
  }
}
