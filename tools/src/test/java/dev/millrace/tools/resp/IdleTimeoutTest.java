package dev.millrace.tools.resp;

import static dev.millrace.tools.EveryType.address;
import static dev.millrace.tools.EveryType.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the two ways in which the tools outlast a server's {@code timeout}. */
@Tag("server")
@Timeout(120)
class IdleTimeoutTest {
  @Test
  void aSessionShouldReturnToItsDatabaseAndAKeptConnectionShouldStay() throws IOException {
    try (RealRedis redis = RealRedis.start();
        Session session = new Session(new Login(), Address.parse(address(redis)), 30);
        RespConnection kept = new Login().connect(address(redis), 30)) {
      send(redis, "SELECT 3; SET k v");
      session.configure("SELECT", "2");
      session.configure("SELECT", "3");
      assertThatThrownBy(() -> session.configure("SELECT", "99")).isInstanceOf(ErrorReply.class);
      String keptId = kept.call("CLIENT", "ID");
      String id = session.connection().call("CLIENT", "ID");

      try (KeepAlive _ = new KeepAlive(kept)) {
        send(redis, "CONFIG SET timeout 2");
        await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> redis.client().text("CLIENT", "LIST", "ID", id).isEmpty());
      }

      assertThat(kept.call("CLIENT", "ID")).isEqualTo(keptId);
      assertThat(session.connection().call("GET", "k")).isEqualTo("v");
    }
  }

  @Test
  void aSessionShouldNotContinueWithARestartedServer() throws Exception {
    try (InProcessServer server = InProcessServer.start();
        Session session = new Session(new Login(), Address.parse(address(server)), 30)) {
      server.stop();
      server.restart();
      Thread.sleep(Session.IDLE_MILLIS_MAX + 1);
      assertThatThrownBy(session::connection).hasMessageContaining("has restarted");
    }
  }
}
