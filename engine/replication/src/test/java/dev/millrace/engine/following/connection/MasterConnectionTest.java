package dev.millrace.engine.following.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.Machine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class MasterConnectionTest {
  @Test
  void shouldReadEmptyStringsInAnArrayWithoutDesyncing() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket listener = new ServerSocket(0, 1, loopback);
        MasterConnection connection =
            new MasterConnection(
                Machine.SYSTEM,
                new ReplicaOf(loopback.getHostAddress(), listener.getLocalPort()),
                "",
                () -> 60,
                socket -> socket,
                new ReplicationCounters());
        Socket master = listener.accept()) {
      String replies = "\n*5\r\n$0\r\n\r\n$1\r\na\r\n:7\r\n$-1\r\n$0\r\n\r\n+PONG\r\n";
      master.getOutputStream().write(replies.getBytes(StandardCharsets.US_ASCII));
      assertThat(connection.requestStrings("LIST")).containsExactly("", "a", "7", "", "");
      assertThat(connection.request("PING")).isEqualTo("+PONG");
    }
  }
}
