package dev.millrace.engine.persistence.lifecycle;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MemoryBaseTest {
  private static final Path NAME = Path.of("base");

  @Test
  void l7_shouldAbortTheSnapshotBeforeMemoryRunsOut() throws IOException {
    AtomicLong available = new AtomicLong(1L << 30);
    try (MemoryBase base = new MemoryBase(available::get);
        SnapshotStore.Target target = base.create(NAME)) {
      target.write(ByteBuffer.allocate(1 << 20));
      available.set(100 << 20);

      assertThatThrownBy(
              () -> {
                for (int megabytes = 0; megabytes < 20; megabytes++) {
                  target.write(ByteBuffer.allocate(1 << 20));
                }
              })
          .hasMessageContaining("not enough memory");
    }
  }
}
