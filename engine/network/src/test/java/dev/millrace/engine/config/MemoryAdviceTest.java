package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryAdviceTest {
  @ParameterizedTest
  @CsvSource({"256, 42", "512, 213", "1024, 554", "2048, 1237", "8192, 5333"})
  void theAdvisedValueShouldBeTheHighestWithoutAWarning(long limit, long advised) {
    assertThat(MemoryAdvice.warning(0, limit << 20).orElseThrow())
        .contains("is not set", "set maxmemory to " + advised + "mb");
    assertThat(MemoryAdvice.warning(advised << 20, limit << 20)).isEmpty();
    assertThat(MemoryAdvice.warning((advised + 1) << 20, limit << 20).orElseThrow())
        .contains("leaves too little");
    assertThat(MemoryAdvice.processBytes(advised << 20) >> 20).isBetween(limit - 2, limit);
  }

  @Test
  void aLimitThatTheJvmFillsShouldNotYieldAMaxmemoryOfZero() {
    assertThat(MemoryAdvice.warning(0, 192 << 20).orElseThrow())
        .contains("raise the limit")
        .doesNotContain("set maxmemory");
  }
}
