package dev.millrace.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SystemCallTest {
  private static final int EBADF = 9;
  private static final int PROT_READ_WRITE = 3;
  private static final int MAP_PRIVATE_ANONYMOUS = 0x22;

  @Test
  void shouldReturnWhatAnIntFunctionReturns() {
    assertThat(SystemCall.returningInt("getpid").call(0)).isEqualTo(ProcessHandle.current().pid());
    assertThat(SystemCall.returningInt("abs").call(-5)).isEqualTo(5);
  }

  @Test
  void shouldReturnA64BitAddressFromMmap() {
    long address =
        SystemCall.returningLong("mmap")
            .call(0, 4096, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1, 0);
    assertThat(address).isGreaterThan(1L << 32);
    assertThat(SystemCall.returningInt("munmap").call(address, 4096)).isZero();
  }

  @Test
  void shouldReportErrnoOnFailure() {
    long failure = SystemCall.returningInt("close").call(-1);
    assertThat(failure).isEqualTo(-EBADF);
    assertThat(SystemCall.describe(failure)).isEqualTo("Bad file descriptor (errno 9)");
  }
}
