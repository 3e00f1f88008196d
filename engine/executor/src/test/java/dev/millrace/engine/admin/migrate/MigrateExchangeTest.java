package dev.millrace.engine.admin.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.net.Machine;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests that MIGRATE buffers values off-heap, because a value may be larger than the Java heap. */
class MigrateExchangeTest {
  private static final int VALUE_BYTES = 20_000_000;

  @Test
  void shouldBufferValuesOffHeap() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    AtomicLong held = new AtomicLong();
    long mapped = Pages.mappedBytes();
    try (Region value = new Region(VALUE_BYTES);
        MigrateExchange exchange =
            new MigrateExchange(
                new MigrateConnections(Machine.SYSTEM, connected -> connected, new AtomicInteger()),
                new MigrateConnections.Target("127.0.0.1", "1", 1000, List.of(), 0),
                false,
                held)) {
      long before = threads.getCurrentThreadAllocatedBytes();
      exchange.restore(new byte[] {'k'}, 0, false, value.address(), VALUE_BYTES, true);
      assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(VALUE_BYTES / 4);
      assertThat(held).hasValue(VALUE_BYTES);
    }
    assertThat(held).hasValue(0);
    assertThat(Pages.mappedBytes()).isEqualTo(mapped);
  }
}
