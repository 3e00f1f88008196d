package dev.millrace.engine.tracking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests CLIENT TRACKING for commands that resume after blocking, or run inside MILLRACE ONCE. */
@Tag("server")
@Timeout(60)
class IndirectTrackingTest {
  private final InProcessServer server = InProcessServer.start("--redis-version", "8.8");
  private final RespClient writer = server.client();
  private final RespClient tracker = server.connect();

  @AfterEach
  void stop() {
    tracker.close();
    server.close();
  }

  @ParameterizedTest
  @CsvSource({"OPTIN, YES, invalidate", "OPTOUT, NO, PONG"})
  void clientCachingShouldApplyToABlockedRead(String mode, String caching, String nextReply) {
    track(mode);
    tracker.text("CLIENT", "CACHING", caching);
    block("XREAD", "BLOCK", 0, "STREAMS", "x", "$");
    writer.text("XADD", "x", "*", "f", "first");
    assertThat(tracker.readWire()).contains("first");

    writer.text("XADD", "x", "*", "f", "second");
    assertThat(tracker.wire("PING")).contains(nextReply);
  }

  @ParameterizedTest
  @CsvSource({"NOLOOP, PONG", "OPTOUT, invalidate"})
  void noloopShouldAlsoApplyToAWriteThatWasBlocked(String mode, String nextReply) {
    track(mode);
    tracker.text("LLEN", "to");
    block("BLMOVE", "from", "to", "LEFT", "LEFT", 0);
    writer.text("RPUSH", "from", "element");

    assertThat(tracker.readWire()).contains("element");
    assertThat(tracker.wire("PING")).contains(nextReply);
  }

  @Test
  void millraceOnceShouldNotTrackItsDeduplicationRecord() {
    track("OPTOUT");
    tracker.text("MILLRACE", "ONCE", tracker.text("MILLRACE", "SESSION"), 1, "INCR", "n");
    assertThat(tracker.wire("PING")).contains("PONG");
  }

  private void track(String mode) {
    tracker.call("HELLO", 3);
    tracker.text("CLIENT", "TRACKING", "ON", mode);
  }

  private void block(Object... command) {
    tracker.send(command);
    await().until(() -> server.infoNumber("clients", "blocked_clients") == 1);
  }
}
