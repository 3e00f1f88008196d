package dev.millrace.engine.net;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The calls on file descriptors that Java has not. Any thread. */
final class Descriptors {
  private static final Logger LOG = LoggerFactory.getLogger(Descriptors.class);
  private static final int F_GETFL = 3;
  private static final int F_SETFL = 4;
  private static final int O_NONBLOCK = 0x800;

  private static final SystemCall DUP = SystemCall.returningInt("dup");
  private static final SystemCall CLOSE = SystemCall.returningInt("close");
  private static final SystemCall FCNTL = SystemCall.returningInt("fcntl");

  private Descriptors() {}

  /** Another descriptor of the same socket. */
  static int duplicate(int descriptor) throws IOException {
    long own = DUP.call(descriptor);
    if (own < 0) {
      throw new IOException("dup failed: " + SystemCall.describe(own));
    }
    return (int) own;
  }

  static void close(int descriptor) {
    CLOSE.call(descriptor);
  }

  /** Whether calls on the socket wait. */
  static boolean isBlocking(int descriptor) {
    return (FCNTL.call(descriptor, F_GETFL) & O_NONBLOCK) == 0;
  }

  /** Makes calls on the socket wait or not, through whichever descriptor they come. */
  static void blocking(int descriptor, boolean blocking) throws IOException {
    long flags = FCNTL.call(descriptor, F_GETFL);
    long wanted = blocking ? flags & ~O_NONBLOCK : flags | O_NONBLOCK;
    if (flags < 0 || FCNTL.call(descriptor, F_SETFL, wanted) < 0) {
      throw new IOException("fcntl failed on descriptor " + descriptor);
    }
  }

  /**
   * How many more descriptors this process may open; as good as unlimited where that is unknown.
   */
  static long spare() {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
        if (line.startsWith("Max open files")) {
          return Long.parseLong(line.substring("Max open files".length()).trim().split(" ")[0])
              - open.count();
        }
      }
    } catch (IOException | NumberFormatException e) {
      LOG.info("Unable to obtain the current open files limit: {}", e.getMessage());
    }
    return Integer.MAX_VALUE;
  }
}
