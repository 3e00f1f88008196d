package dev.millrace.engine.net.transport;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.util.Set;

/** The functions and constants that the native transports use, the same on x86-64 and arm64. */
final class Linux {
  static final int NONBLOCK = 0x800;
  static final int CLOEXEC = 0x80000;
  static final int MSG_DONTWAIT = 0x40;
  static final int MSG_NOSIGNAL = 0x4000;
  static final int SHUT_RD = 0;
  static final int SHUT_RDWR = 2;
  static final int EINVAL = 22;

  // Events of poll(2) and epoll(7).
  static final int IN = 0x1;
  static final int OUT = 0x4;
  static final int ERR = 0x8;
  static final int HUP = 0x10;
  static final int RDHUP = 0x2000;

  static final SystemCall CLOSE = SystemCall.returningInt("close");
  static final SystemCall SHUTDOWN = SystemCall.returningInt("shutdown");

  private Linux() {}

  /**
   * Whether this is x86-64 or arm64, the platforms whose struct layouts and constants this package
   * uses.
   */
  static boolean isSupported() {
    return Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"));
  }

  /** Returns a system call's result, or throws if it is an error. */
  static long require(String function, long result) throws IOException {
    if (result < 0) {
      throw new CallFailedException(function, result);
    }
    return result;
  }

  /** A system call failed; the message is that of {@code perror}, as in Redis's log. */
  static final class CallFailedException extends IOException {
    private final int errno;

    CallFailedException(String function, long result) {
      super(function + ": " + SystemCall.describe(result).replaceFirst(" \\(errno .*", ""));
      this.errno = (int) -result;
    }

    int errno() {
      return errno;
    }
  }
}
