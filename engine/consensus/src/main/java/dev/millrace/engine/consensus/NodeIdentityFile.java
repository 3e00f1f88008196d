package dev.millrace.engine.consensus;

import dev.millrace.aof.WholeFile;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.consensus.member.NodeIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Where a node keeps its {@link NodeIdentity}: beside its log, for who has lost that is another
 * node. One line of four words.
 *
 * <p>Threads: one at a time, which may wait for a disk.
 */
final class NodeIdentityFile {
  private static final String NAME = "consensus.node";
  private static final String NO_GROUP = "-";

  private final Path path;

  NodeIdentityFile(Path logDirectory) {
    path = logDirectory.resolve(NAME);
  }

  /**
   * The identity of the incarnation that begins; it is on disk when this returns.
   *
   * @param isWhole whether the log has all that was ever forced to this disk
   */
  NodeIdentity begin(boolean isWhole) throws IOException {
    NodeIdentity before = isWhole ? read() : null;
    NodeIdentity now =
        before == null
            ? new NodeIdentity(ReplicationId.random(new SplittableRandom()).toString(), 1, "", 0)
            : before.startedAgain();
    write(now);
    return now;
  }

  private @Nullable NodeIdentity read() throws IOException {
    String line;
    try {
      line = Files.readString(path, StandardCharsets.UTF_8).strip();
    } catch (NoSuchFileException none) {
      return null;
    }
    String[] words = line.split("\\s+", -1);
    if (words.length != 4 || !words[1].matches("\\d{1,18}") || !words[3].matches("\\d{1,18}")) {
      throw new IOException(
          path
              + " does not contain a valid node identity; if it is removed, the node joins its"
              + " group as a new node");
    }
    return new NodeIdentity(
        words[0],
        Long.parseLong(words[1]),
        words[2].equals(NO_GROUP) ? "" : words[2],
        Long.parseLong(words[3]));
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
            Long.toString(identity.epoch()) + "\n");
    Path fresh = path.resolveSibling(NAME + ".tmp");
    WholeFile.write(path, fresh, line.getBytes(StandardCharsets.UTF_8));
  }
}
