package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests JSON documents and Bloom filters in the change stream. The test lives in this module
 * because it needs all these plugins on the class path.
 */
@Tag("server")
class JsonInChangeStreamTest {

  @Test
  void snapshotsShouldIncludeJsonDocumentsAndBloomFilters() {
    try (InProcessServer server =
        InProcessServer.start("--redis-version", "8.8", "--appendonly", "no")) {
      server.client().call("JSON.SET", "doc", "$", "[1]");
      server.client().call("JSON.ARRAPPEND", "doc", "$", "2");
      server.client().call("BF.ADD", "filter", "a");
      server.client().call("SAVE");
      server.stop();
      server.restart("--appendonly", "yes", "--change-stream-key", "changes");

      assertThat(server.client().wire("XREAD", "STREAMS", "changes", "0"))
          .contains("JSON.SET", "\r\n[1,2]\r\n")
          .containsOnlyOnce("RESTORE");
    }
  }
}
