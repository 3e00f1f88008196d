package dev.millrace.engine.consensus;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.consensus.member.Committed;
import dev.millrace.engine.consensus.member.NodeIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Stores a node's {@link NodeIdentity} next to its AOF, so that a node that loses the AOF also gets
 * a new identity. The file has one line: name, incarnation, group, epoch, lease in milliseconds,
 * committed epoch and committed offset. Files of older releases have only the first four fields.
 *
 * <p>Threads: one at a time; calls may block on disk I/O.
 */
final class NodeIdentityFile {
  private static final String NAME = "consensus.node";
  private static final String NO_GROUP = "-";

  private static final long INCARNATION_STEP_MAX = 1_000_000_000;

  private final Path path;
  private final Environment environment;

  NodeIdentityFile(Path logDirectory, Environment environment) {
    this.environment = environment;
    path = logDirectory.resolve(NAME);
  }

  /**
   * Creates this node's identity for the current run of the process, saves it, and returns it.
   *
   * @param isAofComplete false if the AOF may have lost fsynced data; the node then gets a new name
   * @param leaseMillis the length of the leases that this node will grant to leaders
   */
  NodeIdentity begin(boolean isAofComplete, long leaseMillis) throws IOException {
    NodeIdentity before = isAofComplete ? read() : null;
    NodeIdentity now =
        (before == null ? new NodeIdentity(newName(), 0, "", 0) : before)
            .restarted(environment.newRandom().nextLong(1, INCARNATION_STEP_MAX), leaseMillis);
    write(now);
    return now;
  }

  /** Any thread. */
  String newName() {
    return ReplicationId.random(environment.newRandom()).toString();
  }

  private @Nullable NodeIdentity read() throws IOException {
    String line;
    try {
      line = Files.readString(path, StandardCharsets.UTF_8).strip();
    } catch (NoSuchFileException none) {
      return null;
    }
    if (!line.matches("\\S+ \\d{1,18} \\S+ \\d{1,18}(( \\d{1,18}){3})?")) {
      throw new IOException(
          path
              + " does not contain a valid node identity; if it is removed, the node joins its"
              + " group as a new node");
    }
    String[] fields = (line + " 0 0 0").split(" ", -1);
    return new NodeIdentity(
        fields[0],
        Long.parseLong(fields[1]),
        fields[2].equals(NO_GROUP) ? "" : fields[2],
        Long.parseLong(fields[3]),
        Long.parseLong(fields[4]),
        new Committed(Long.parseLong(fields[5]), Long.parseLong(fields[6])));
  }

  /** Replaces the stored identity. */
  void write(NodeIdentity identity) throws IOException {
    String group = identity.group().isEmpty() ? NO_GROUP : identity.group();
    String line =
        String.join(
            " ",
            identity.node(),
            Long.toString(identity.incarnation()),
            group,
            Long.toString(identity.epoch()),
            Long.toString(identity.leaseMillis()),
            Long.toString(identity.committed().epoch()),
            identity.committed().offset() + "\n");
    Path temporary = path.resolveSibling(NAME + ".tmp");
    WholeFile.write(path, temporary, line.getBytes(StandardCharsets.UTF_8));
  }
}
