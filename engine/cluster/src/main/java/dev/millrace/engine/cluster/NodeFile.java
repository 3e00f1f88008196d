package dev.millrace.engine.cluster;

import dev.millrace.aof.files.DirectoryInUseException;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.RewrittenFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The node's {@code cluster-config-file}, locked against use by other nodes.
 *
 * <p>Threads: the startup thread, then one writer thread.
 */
final class NodeFile implements AutoCloseable {
  private final Path path;
  private final DirectoryLock lock;

  private NodeFile(Path path, DirectoryLock lock) {
    this.path = path;
    this.lock = lock;
  }

  /**
   * Locks the file for this node.
   *
   * @param owner describes this node to others that try to take the lock
   * @throws IOException if another node holds the lock
   */
  static NodeFile acquire(Environment environment, Path path, String owner) throws IOException {
    try {
      return new NodeFile(path, DirectoryLock.take(environment, path, owner, Duration.ZERO));
    } catch (DirectoryInUseException used) {
      throw new IOException(
          "Sorry, the cluster configuration file "
              + path
              + " is already used by a different Redis Cluster node ("
              + used.getMessage()
              + "). Please make sure that different nodes use different cluster configuration"
              + " files.",
          used);
    }
  }

  /** Returns the content, or an empty string if the file does not exist. */
  String read() throws IOException {
    try {
      return Files.readString(path, StandardCharsets.UTF_8);
    } catch (NoSuchFileException none) {
      return "";
    }
  }

  /** Replaces the content using {@link RewrittenFile}. */
  Path write(String content) throws IOException {
    Path temporary = path.resolveSibling(path.getFileName() + ".tmp");
    RewrittenFile.write(path, temporary, content.getBytes(StandardCharsets.UTF_8));
    return path;
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
