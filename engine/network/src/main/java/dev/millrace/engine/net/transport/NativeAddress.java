package dev.millrace.engine.net.transport;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A {@code struct sockaddr} and its length, for system calls to read or fill.
 *
 * <pre>
 *   byte      0        2      4         8              24
 *   AF_INET   | family | port | address |
 *   AF_INET6  | family | port | flow    | address      | scope |
 *   AF_UNIX   | family | path, ending with a zero byte
 * </pre>
 *
 * <p>Owned by: one thread at a time.
 */
final class NativeAddress {
  static final short AF_INET6 = 10;

  private static final short AF_UNIX = 1;
  private static final short AF_INET = 2;
  private static final ValueLayout.OfShort PORT = JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN);
  private static final int AFTER_FAMILY = 2;
  private static final int IPV4 = 4;
  private static final int IPV4_BYTES = 4;
  private static final int IPV6 = 8;
  private static final int IPV6_BYTES = 16;
  private static final int SCOPE = 24;
  private static final int PATH_BYTES_MAX = 107;

  /**
   * The size of {@code struct sockaddr_un}, the largest address struct. The kernel accepts this
   * length for the other families too.
   */
  private static final int BYTES = 110;

  private final MemorySegment struct = Arena.ofAuto().allocate(BYTES, Long.BYTES);
  private final MemorySegment length = Arena.ofAuto().allocate(JAVA_INT);
  private boolean wildcard;

  /** Stores an address. The IPv6 wildcard stands for both IP versions. */
  void set(SocketAddress address) throws IOException {
    struct.fill((byte) 0);
    if (address instanceof InetSocketAddress inet) {
      InetAddress host = inet.getAddress();
      wildcard = host instanceof Inet6Address && host.isAnyLocalAddress();
      struct.set(PORT, AFTER_FAMILY, (short) inet.getPort());
      if (host instanceof Inet6Address ipv6) {
        put(AF_INET6, IPV6, host.getAddress());
        struct.set(JAVA_INT, SCOPE, ipv6.getScopeId());
      } else {
        put(AF_INET, IPV4, host.getAddress());
      }
      return;
    }
    String path = ((UnixDomainSocketAddress) address).getPath().toString();
    byte[] encoded = path.getBytes(StandardCharsets.UTF_8);
    if (encoded.length > PATH_BYTES_MAX) {
      throw new IOException(
          "unix socket path too long (" + encoded.length + "), must be under 108");
    }
    put(AF_UNIX, AFTER_FAMILY, encoded);
  }

  private void put(short family, int offset, byte[] bytes) {
    struct.set(JAVA_SHORT, 0, family);
    MemorySegment.copy(bytes, 0, struct, JAVA_BYTE, offset, bytes.length);
  }

  /**
   * Turns the IPv6 wildcard into the IPv4 wildcard, for a kernel without IPv6. Returns false for
   * any other address.
   */
  boolean narrowWildcardToIpv4() {
    if (wildcard) {
      struct.set(JAVA_SHORT, 0, AF_INET);
    }
    return wildcard;
  }

  /** The address that a system call has stored; null for a Unix socket. */
  @Nullable InetSocketAddress get() throws IOException {
    if (family() == AF_UNIX) {
      return null;
    }
    MemorySegment host =
        family() == AF_INET ? struct.asSlice(IPV4, IPV4_BYTES) : struct.asSlice(IPV6, IPV6_BYTES);
    return new InetSocketAddress(
        InetAddress.getByAddress(host.toArray(JAVA_BYTE)),
        Short.toUnsignedInt(struct.get(PORT, AFTER_FAMILY)));
  }

  short family() {
    return struct.get(JAVA_SHORT, 0);
  }

  long address() {
    return struct.address();
  }

  int bytes() {
    return BYTES;
  }

  /**
   * Returns a pointer to a {@code socklen_t} set to the struct's size, for calls such as {@code
   * accept} that fill the struct.
   */
  long capacity() {
    length.set(JAVA_INT, 0, BYTES);
    return length.address();
  }
}
