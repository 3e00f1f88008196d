package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BufferBudgetTest {
  @ParameterizedTest
  @CsvSource({
    // The columns, all in MB: machine memory, maxmemory, and the two expected limits on the total
    // size of client buffers. The server pauses clients at the first limit, and closes clients at
    // the second.
    "16384, 0, 512, 8192",
    "16384, 100, 64, 1024",
    "16384, 4096, 256, 4096",
    "16384, 12288, 128, 2048",
    "1024, 900, 64, 256",
    "0, 0, 64, 1024"
  })
  void theBudgetShouldDependOnMachineMemoryAndMaxmemory(
      long machine, long maxmemory, long hold, long close) {
    assertThat(BufferBudget.of(machine << 20, maxmemory << 20))
        .isEqualTo(new BufferBudget(hold << 20, close << 20));
  }
}
