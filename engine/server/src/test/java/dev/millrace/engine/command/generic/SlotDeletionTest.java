package dev.millrace.engine.command.generic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that a Redis 8 or Valkey 9 master replicates during slot migration. */
@Tag("server")
class SlotDeletionTest {
  @TempDir Path directory;

  @Test
  void shouldAcceptSlotDeletionsFromTheAofButNotFromClients() throws IOException {
    // The slots of a, b and c are 15495, 3300 and 7365.
    List<String> stream =
        List.of(
            "SELECT 0",
            "MSET a 1 b 2 c 3",
            "CLUSTER SYNCSLOTS CONF SLOT-INFO 32:1:0",
            "TRIMSLOTS RANGES 2 0 99 3000 3300",
            "CLUSTER FLUSHSLOT 7365 ASYNC");
    Path aof = Files.createDirectory(directory.resolve("appendonlydir"));
    Files.writeString(aof.resolve("appendonly.aof.manifest"), "file 1.incr.aof seq 1 type i\n");
    Path file = Files.createFile(aof.resolve("1.incr.aof"));
    for (String command : stream) {
      Files.write(
          file, CommandRunner.encode((Object[]) command.split(" ")), StandardOpenOption.APPEND);
    }

    try (InProcessServer server = InProcessServer.start(directory)) {
      RespClient client = server.client();
      assertThat(client.wire("TRIMSLOTS", "RANGES", 1, 0, 16383)).startsWith("-ERR");
      assertThat(client.text("KEYS", "*")).isEqualTo("[a]");
    }
  }
}
