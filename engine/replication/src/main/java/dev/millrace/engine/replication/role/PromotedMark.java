package dev.millrace.engine.replication.role;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.PersistenceSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code <AOF directory>.promoted}, which tells a start that the server is a {@link
 * PromotedStandby}.
 *
 * <p>Reads files only on the thread that starts the server.
 */
public record PromotedMark(Config config) {
  private static final Logger LOG = LoggerFactory.getLogger(PromotedMark.class);
  private static final String MONITORED = " monitored";

  /** Whether the server was promoted by hand, and what has happened since. */
  enum Standing {
    NONE,
    PROTECTED,
    /** Sentinels may demote it again. The mark stays, because an old replicaof may still be set. */
    MONITORED
  }

  Path path() {
    Path log = config.persistence.logDirectory();
    return log.resolveSibling(log.getFileName() + ".promoted");
  }

  /** The file's line. Servers without an AOF may share a directory, so it names its owner. */
  String line(Standing standing) {
    return standing == Standing.MONITORED ? owner() + MONITORED : owner();
  }

  private String owner() {
    return "port " + config.network.port.value() + " tls-port " + config.tls.port.value();
  }

  Standing read() {
    if (!Files.exists(path())) {
      return Standing.NONE;
    }
    try {
      String line = Files.readString(path()).strip();
      if (!config.persistence.appendonly.value() && !line.replace(MONITORED, "").equals(owner())) {
        return Standing.NONE;
      }
      return line.endsWith(MONITORED) ? Standing.MONITORED : Standing.PROTECTED;
    } catch (IOException e) {
      LOG.warn(
          "Cannot read {}, so this server counts as promoted by hand: {}", path(), e.toString());
      return Standing.PROTECTED;
    }
  }

  /**
   * Refuses a {@code replicaof} that may be left from before the promotion (law L5). It does not
   * look for writes, because that takes a recovery, which may cut a replica's AOF.
   */
  public void refuseStartAsReplica() throws IOException {
    // An election sets replicaof too.
    boolean isConfigured = !config.consensus.isOn() && !config.cluster.enabled.value();
    if (isConfigured
        && config.replication.replicaof.value().isSet()
        && read() != Standing.NONE
        && hasData()) {
      throw new IOException(
          "this server was promoted by hand, but replicaof is set, and a start as a replica would"
              + " discard the writes that it has accepted since. To stay the master, remove replicaof"
              + " from its configuration file and its arguments. To become a replica, and discard the"
              + " writes that the other master lacks, delete "
              + path());
    }
  }

  private boolean hasData() throws IOException {
    PersistenceSettings settings = config.persistence;
    Path log = settings.logDirectory();
    try (Stream<Path> files = Files.isDirectory(log) ? Files.list(log) : Stream.empty()) {
      return files.findAny().isPresent() || Files.exists(settings.rdbFile());
    }
  }
}
