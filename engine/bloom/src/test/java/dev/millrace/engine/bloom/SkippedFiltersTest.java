package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.value.ModuleRdb;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how {@code skip-unsupported-types} treats Bloom filters with an unknown encoding version.
 */
@Tag("server")
class SkippedFiltersTest {
  private static final String[] SKIPPING = {"--skip-unsupported-types", "yes"};

  @TempDir Path directory;

  private void writeAofWithUnknownFilter(String commands) throws IOException {
    byte[] id = ByteBuffer.allocate(Long.BYTES).putLong(ModuleRdb.id("MBbloom--", 99)).array();
    String filter = "\7\1f\201" + new String(id, StandardCharsets.ISO_8859_1) + "\2\1\0";
    Files.writeString(
        directory.resolve("appendonly.aof"),
        "REDIS0010" + filter + "\377" + "\0".repeat(8) + commands,
        StandardCharsets.ISO_8859_1);
  }

  @Test
  void shouldSkipABloomFilterOnlyIfItsEncodingVersionIsUnknown() throws IOException {
    writeAofWithUnknownFilter("");
    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining("skip-unsupported-types");
    String digest;
    try (InProcessServer server = InProcessServer.start(directory, SKIPPING)) {
      assertThat(server.infoField("persistence", "skipped_type0"))
          .isEqualTo("kind=keys,type=MBbloom--,count=1,examples=f");
      server.client().call("BF.ADD", "a", "x");
      server.client().call("BF.INSERT", "b", "ERROR", "0.00001", "EXPANSION", "4", "ITEMS", "x");
      server.client().call("BF.INSERT", "c", "NONSCALING", "EXPANSION", "4", "ITEMS", "x");
      digest = server.digest();
    }
    try (InProcessServer server = InProcessServer.start(directory, SKIPPING)) {
      assertThat(server.client().text("DBSIZE")).isEqualTo("3");
      assertThat(server.digest()).isEqualTo(digest);
    }
  }

  @Test
  void l5_startupShouldFailIfTheAofWritesToAnUnsupportedBloomFilter() throws IOException {
    writeAofWithUnknownFilter("*3\r\n$6\r\nBF.ADD\r\n$1\r\nf\r\n$1\r\nx\r\n");
    assertThatThrownBy(() -> InProcessServer.start(directory, SKIPPING).close())
        .hasStackTraceContaining("'BF.ADD'")
        .hasStackTraceContaining("skip-unsupported-types");
  }
}
