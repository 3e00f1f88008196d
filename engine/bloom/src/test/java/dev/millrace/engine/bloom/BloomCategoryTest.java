package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the ACL category {@code bloom}. */
@Tag("server")
class BloomCategoryTest {
  @Test
  void commandInfoAndAclRulesShouldSupportTheBloomCategory() {
    try (InProcessServer server = InProcessServer.start("--redis-version", "7.4")) {
      RespClient client = server.client();
      assertThat(client.text("COMMAND", "INFO", "bf.add")).contains("@write", "@bloom]");
      assertThat(client.text("COMMAND")).contains("bf.exists");

      client.text("ACL", "SETUSER", "u", "~*", "+@all", "-@bloom");
      assertThat(client.text("ACL", "DRYRUN", "u", "BF.ADD", "f", "a")).contains("no permissions");
      assertThat(client.text("ACL", "DRYRUN", "u", "GET", "f")).isEqualTo("OK");
    }
  }
}
