package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.config.ServerSettings.Supervised;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the notifications sent to systemd, using a stand-in for its notify socket. */
@Timeout(60)
class SupervisionTest {
  private static final String MORE_TIME = "\nEXTEND_TIMEOUT_USEC=30000000";

  @TempDir Path directory;

  /**
   * Plays the role of systemd, receiving on a Unix datagram socket. Uses system calls, because Java
   * has no API for such sockets.
   */
  private static final class Listener implements AutoCloseable {
    private static final SystemCall SOCKET = SystemCall.returningInt("socket");
    private static final SystemCall BIND = SystemCall.returningInt("bind");
    private static final SystemCall RECEIVE = SystemCall.returningLong("recv");
    private static final SystemCall CLOSE = SystemCall.returningInt("close");

    private final long socket = SOCKET.call(1, 2);

    Listener(String name) {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment address = arena.allocate(110, 2);
        address.set(ValueLayout.JAVA_SHORT, 0, (short) 1);
        address.setString(2, name);
        if (name.startsWith("@")) {
          address.set(ValueLayout.JAVA_BYTE, 2, (byte) 0);
        }
        assertThat(BIND.call(socket, address.address(), 2 + name.length())).isZero();
      }
    }

    /**
     * Returns the next message. Skips messages that only ask systemd for more time, which the
     * server may send on a slow machine.
     */
    String next() {
      String message = receive();
      return message.equals(MORE_TIME.strip()) ? next() : message;
    }

    private String receive() {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment into = arena.allocate(4096);
        long length = RECEIVE.call(socket, into.address(), into.byteSize());
        byte[] bytes = into.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE);
        return new String(bytes, StandardCharsets.UTF_8);
      }
    }

    @Override
    public void close() {
      CLOSE.call(socket);
    }
  }

  @Test
  void shouldNotifySystemdOfStartupReadinessAndShutdown() {
    String name = directory.resolve("notify").toString();
    try (Listener systemd = new Listener(name)) {
      Supervision supervision =
          Supervision.begin(Supervised.SYSTEMD, Map.of("NOTIFY_SOCKET", name));
      supervision.ready(false, () -> false);
      supervision.saving();
      supervision.shutdownAborted();
      supervision.stopping();

      assertThat(systemd.next()).isEqualTo("STATUS=Millrace is loading..." + MORE_TIME);
      assertThat(systemd.next()).isEqualTo("READY=1\nSTATUS=Ready to accept connections");
      assertThat(systemd.next()).isEqualTo("STATUS=Saving the final RDB snapshot" + MORE_TIME);
      assertThat(systemd.next()).isEqualTo("STATUS=Error trying to save the DB, can't exit.");
      assertThat(systemd.next()).isEqualTo("STOPPING=1" + MORE_TIME);
      assertThat(supervision.name()).isEqualTo("systemd");
    }
  }

  @Test
  void shouldUseAnAbstractSocketToTellSystemdThatTheReplicaHasSynced() {
    String name = "@millrace-" + ProcessHandle.current().pid();
    AtomicBoolean linked = new AtomicBoolean();
    try (Listener systemd = new Listener(name)) {
      Supervision supervision = Supervision.begin(Supervised.AUTO, Map.of("NOTIFY_SOCKET", name));
      supervision.ready(true, linked::get);
      assertThat(systemd.next()).contains("loading");
      assertThat(systemd.next()).startsWith("READY=1\n").contains("Waiting for MASTER");
      linked.set(true);

      assertThat(systemd.next()).startsWith("STATUS=MASTER <-> REPLICA sync: Finished");
    }
  }

  @Test
  void shouldDisableSupervisionWithoutANotifySocket() {
    for (Supervised wanted : Supervised.values()) {
      assertThat(Supervision.begin(wanted, Map.of()).name()).isEqualTo("no");
    }
  }
}
