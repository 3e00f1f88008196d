package dev.millrace.engine.command.generic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Conversation;
import dev.millrace.engine.testing.LoggedCommands;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares the AOF with redis-server's when keys expire or are evicted during a command. */
@Timeout(60)
@Tag("server")
class LostKeysStreamTest {
  private static final String MARKER = "the end of the test";

  @TempDir Path directory;

  private Conversation talk;

  @BeforeEach
  void start() {
    talk =
        new Conversation(
            directory,
            1,
            "--appendonly",
            "yes",
            "--auto-aof-rewrite-percentage",
            "0",
            "--enable-debug-command",
            "yes");
    talk.play("0 DEBUG|SET-ACTIVE-EXPIRE|0");
  }

  @AfterEach
  void stop() {
    talk.close();
  }

  @Test
  void shouldPropagateOneDelPerExpiredKeyFoundByScan() throws IOException {
    talk.play(
        """
        0 SET|x1|1|pxat|1
        0 SET|x2|1|PXAT|1
        0 SET|x3|1|ExAt|1
        0 SCAN|0
        0 SET|x1|1|PXAT|1
        0 SET|x2|1|PXAT|1
        0 RANDOMKEY
        0 SET|x1|1|PXAT|1
        0 SET|x2|1|PXAT|1
        0 MGET|x1|x2
        0 SET|x1|1|PXAT|1
        0 SET|x2|1|PXAT|1
        0 MULTI
        0 SCAN|0
        0 EXEC
        0 SET|x1|1|PXAT|1
        0 SET|x2|1|PXAT|1
        0 EVAL|redis.call('randomkey') redis.call('set', 'a', 1)|0
        """);
    assertSameAof();
  }

  @Test
  void shouldPropagateOneDelPerEvictedKey() throws IOException {
    talk.play(
        """
        0 SET|x1|1
        0 SET|x2|1
        0 SET|x3|1
        0 CONFIG|SET|maxmemory-policy|allkeys-lru
        0 CONFIG|SET|maxmemory|1
        0 DBSIZE
        0 CONFIG|SET|maxmemory|0
        0 SET|a|1
        """);
    assertSameAof();
  }

  private void assertSameAof() throws IOException {
    talk.call(0, "SET", "marker", MARKER);
    assertThat(withoutKeyNames(LoggedCommands.ours(directory, MARKER)))
        .isEqualTo(withoutKeyNames(LoggedCommands.real(talk.real(), MARKER)));
  }

  /** Masks key names, because their order depends on the hash table. */
  private static List<String> withoutKeyNames(List<String> args) {
    return args.stream().map(arg -> arg.replaceAll("^x[0-9]$", "x")).toList();
  }
}
