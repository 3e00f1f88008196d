package dev.millrace.tools.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.tools.bucket.Lease.Outcome;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/**
 * Tests that a second process acquires the lease only after the holder has stopped, regardless of
 * clock skew.
 */
class LeaseTest {
  private static final Duration TERM = Duration.ofSeconds(50);

  private final MemoryStore store = new MemoryStore();
  private Instant now = Instant.ofEpochSecond(1_700_000_000);
  private final Lease second = lease("second", Duration.ZERO);

  private Lease lease(String holder, Duration skew) {
    return new Lease(
        new Bucket(store, new Transfers(Runnable::run)), holder, TERM, () -> now.plus(skew));
  }

  private Lease holder(Duration skew) throws IOException {
    Lease first = lease("first", skew);
    assertThat(first.tryAcquire()).isEqualTo(Outcome.ACQUIRED);
    return first;
  }

  @Test
  void shouldTakeOverOnlyAnExpiredLease() throws IOException {
    Lease first = holder(Duration.ZERO);
    assertThat(second.tryAcquire()).isEqualTo(Outcome.HELD);
    now = now.plusSeconds(40);
    first.renew();
    now = now.plusSeconds(49);
    assertThat(second.tryAcquire()).isEqualTo(Outcome.RENEWED);
    now = now.plusSeconds(1);
    assertThat(second.tryAcquire()).isEqualTo(Outcome.ACQUIRED);

    assertThatThrownBy(first::renew).isInstanceOf(FatalBackupException.class);
    first.release();
    assertThat(lease("third", Duration.ZERO).tryAcquire()).isEqualTo(Outcome.HELD);
  }

  @Test
  void aLeaseShouldExpireOnTimeDespiteClockSkew() throws IOException {
    holder(Duration.ofDays(1));
    assertThat(second.tryAcquire()).isEqualTo(Outcome.HELD);
    now = now.plus(TERM);
    assertThat(second.tryAcquire()).isEqualTo(Outcome.ACQUIRED);
  }

  @Test
  void shouldAcquireAReleasedLeaseImmediately() throws IOException {
    holder(Duration.ofDays(1)).release();
    assertThat(second.tryAcquire()).isEqualTo(Outcome.ACQUIRED);
  }

  @Test
  void shouldKeepTheLeaseWhenARenewalReplyIsLost() throws IOException {
    Lease first = holder(Duration.ZERO);
    store.after((_, name) -> {
      throw MemoryStore.unavailable(name);
    });
    assertThatThrownBy(first::renew).hasMessageContaining("injected");
    store.after(MemoryStore.Hook.NONE);
    now = now.plusSeconds(40);
    first.renew();
    now = now.plusSeconds(40);
    assertThat(second.tryAcquire()).isEqualTo(Outcome.HELD);
  }
}
