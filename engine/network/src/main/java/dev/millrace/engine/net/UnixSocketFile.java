package dev.millrace.engine.net;

import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Manages the file of this server's Unix socket, taking care never to delete another server's
 * socket file.
 */
final class UnixSocketFile {
  private static final PosixFilePermission[] PERMISSIONS = PosixFilePermission.values();

  private final Path path;
  private final @Nullable Object inode;

  /** Records the file's inode. Call immediately after binding. */
  UnixSocketFile(Path path) throws IOException {
    this.path = path;
    this.inode = inodeAt(path);
  }

  /**
   * Deletes a stale socket file so that the path can be bound.
   *
   * @throws IOException if a server is, or might be, listening on it
   */
  static void removeStale(Path path) throws IOException {
    if (Files.exists(path) && isListenedOn(path)) {
      throw new IOException("Address already in use: another server listens on it");
    }
    Files.deleteIfExists(path);
  }

  private static boolean isListenedOn(Path path) throws IOException {
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      // Connect without blocking. A blocking connect would hang if the other server is stalled and
      // its listen backlog is full.
      probe.configureBlocking(false);
      probe.connect(UnixDomainSocketAddress.of(path));
      return true;
    } catch (ConnectException refused) {
      return false;
    } catch (IOException e) {
      throw new IOException(
          "it exists and may belong to a running server (" + e.getMessage() + ")", e);
    }
  }

  private static @Nullable Object inodeAt(Path path) throws IOException {
    try {
      return Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
          .fileKey();
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  /** Sets the file mode, as {@code chmod} does. */
  void chmod(int permissions) throws IOException {
    Set<PosixFilePermission> set = EnumSet.noneOf(PosixFilePermission.class);
    for (int bit = 0; bit < PERMISSIONS.length; bit++) {
      if ((permissions >> (PERMISSIONS.length - 1 - bit) & 1) != 0) {
        set.add(PERMISSIONS[bit]);
      }
    }
    Files.setPosixFilePermissions(path, set);
  }

  /**
   * Deletes the socket file if it still has its original inode number. Call this while the socket
   * is open. Once the socket is closed, another file could reuse that number.
   */
  void deleteIfOurs() throws IOException {
    if (Objects.equals(inode, inodeAt(path))) {
      Files.deleteIfExists(path);
    }
  }
}
