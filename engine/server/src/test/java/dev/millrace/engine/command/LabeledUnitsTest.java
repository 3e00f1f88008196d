package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LabeledUnitsTest {
  private final Effects effects = new Effects();
  private final List<String> stream = new ArrayList<>();
  private final JoiningSink sink = this::append;

  @AfterEach
  void close() {
    effects.close();
  }

  private void append(int database, long address, long bytes) {
    String resp = new String(Memory.bytes(address, (int) bytes), StandardCharsets.US_ASCII);
    stream.add(resp.replaceAll("[*$]\\d+\r\n", "").replace("\r\n", " ").strip());
  }

  private void unit(String... keys) {
    for (String key : keys) {
      effects.command(0, 2).argument("DEL").argument(key);
    }
    effects.flushTo(sink);
  }

  @Test
  void slotMigrationShouldBatchPlainCommandsButKeepTransactionsSeparate() {
    effects.withLabel(
        MigrationLabel.IN,
        sink,
        () -> {
          unit("a");
          unit("b");
          unit("c", "d");
          unit("e");
        });
    assertThat(String.join(", ", stream))
        .isEqualTo(
            "MULTI, PING millrace:migration in, DEL a, DEL b, EXEC, "
                + "MULTI, PING millrace:migration in transaction, DEL c, DEL d, EXEC, "
                + "MULTI, PING millrace:migration in, DEL e, EXEC");
  }

  @Test
  void ordinaryWritesShouldNotBeLabeledAsSlotMigrationEvenAfterAnException() {
    effects.command(0, 2).argument("DEL").argument("before");
    effects.withLabel(MigrationLabel.OUT, sink, this::unit);
    Runnable failing =
        () -> {
          unit("moved");
          throw new IllegalStateException();
        };
    assertThatThrownBy(() -> effects.withLabel(MigrationLabel.OUT, sink, failing))
        .isInstanceOf(IllegalStateException.class);
    unit("after");
    assertThat(stream)
        .containsExactly(
            "DEL before", "MULTI", "PING millrace:migration out", "DEL moved", "EXEC", "DEL after");
  }
}
