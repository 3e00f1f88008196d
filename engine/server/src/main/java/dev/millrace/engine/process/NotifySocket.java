package dev.millrace.engine.process;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;

/**
 * The systemd notification socket. It is a Unix datagram socket, which Java does not support. A
 * name that starts with {@code @} is in the abstract namespace.
 *
 * <pre>
 *   0          2                                       110
 *   | family   | name, with a zero byte for the @ ...   |     sockaddr_un(7)
 * </pre>
 *
 * <p>Any thread.
 *
 * @param name the value of {@code NOTIFY_SOCKET}
 */
record NotifySocket(String name) {
  private static final int AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_CLOEXEC = 0x80000;
  private static final int MSG_NOSIGNAL = 0x4000;
  private static final int NAME_OFFSET = 2;
  private static final int NAME_BYTES_MAX = 107;

  /** Sends lines of {@code NAME=value}. */
  void send(String lines) throws IOException {
    byte[] address = name.getBytes(StandardCharsets.UTF_8);
    boolean isAbstract = name.startsWith("@");
    if (!isAbstract && !name.startsWith("/") || address.length > NAME_BYTES_MAX) {
      throw new IOException("'" + name + "' is not a valid Unix socket address");
    }
    if (isAbstract) {
      address[0] = 0;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment to = arena.allocate(NAME_OFFSET + NAME_BYTES_MAX + 1L, Short.BYTES);
      to.set(ValueLayout.JAVA_SHORT, 0, (short) AF_UNIX);
      MemorySegment.copy(address, 0, to, ValueLayout.JAVA_BYTE, NAME_OFFSET, address.length);
      // A path is NUL-terminated; an abstract name is not.
      long addressBytes = (long) NAME_OFFSET + address.length + (isAbstract ? 0 : 1);
      byte[] content = lines.getBytes(StandardCharsets.UTF_8);
      MemorySegment message = arena.allocateFrom(ValueLayout.JAVA_BYTE, content);
      long socket = checked(Calls.SOCKET.call(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC));
      try {
        checked(
            Calls.SENDTO.call(
                socket,
                message.address(),
                content.length,
                MSG_NOSIGNAL,
                to.address(),
                addressBytes));
      } finally {
        Calls.CLOSE.call(socket);
      }
    }
  }

  private long checked(long result) throws IOException {
    if (result < 0) {
      throw new IOException(name + ": " + SystemCall.describe(result));
    }
    return result;
  }

  /** The native system calls. They are linked lazily, on the first notification. */
  private static final class Calls {
    static final SystemCall SOCKET = SystemCall.returningInt("socket");
    static final SystemCall SENDTO = SystemCall.returningLong("sendto");
    static final SystemCall CLOSE = SystemCall.returningInt("close");
  }
}
