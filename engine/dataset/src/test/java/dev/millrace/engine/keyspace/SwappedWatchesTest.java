package dev.millrace.engine.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the effect of SWAPDB on watched keys. Cluster mode has no SWAPDB, so it is not covered. */
class SwappedWatchesTest {
  private final KeyspaceFixture fixture = new KeyspaceFixture(2, 3);
  private final Watches watches = new Watches(fixture.keyspace, fixture.memory);
  private final Watcher watcher = new Watcher();

  @BeforeEach
  void notifyWatchersOfExpiry() {
    fixture.keyspace.onExpired(watches::touched);
  }

  @AfterEach
  void closeWithoutLeaks() {
    watches.unwatch(watcher);
    assertThat(watches.watchedKeys()).isZero();
    watches.close();
    fixture.close();
  }

  private void watch(Watcher client, int db, String key) {
    fixture.watch(watches, client, db, key);
  }

  @Test
  void swapdbShouldAbortExecIfTheWatchedKeyExistsInEitherDatabase() {
    Watcher here = new Watcher();
    Watcher there = new Watcher();
    fixture.set(0, "here", "v");
    fixture.set(1, "there", "v");
    watch(here, 0, "here");
    watch(there, 0, "there");
    watch(watcher, 0, "nowhere");
    watches.swapping(fixture.db(0), fixture.db(1));
    fixture.keyspace.swap(0, 1);
    assertThat(watches.mustAbort(here)).isTrue();
    assertThat(watches.mustAbort(there)).isTrue();
    assertThat(watches.mustAbort(watcher)).isFalse();
    watches.unwatch(here);
    watches.unwatch(there);
  }

  @Test
  void swapdbShouldNotAbortExecIfTheWatchedKeyHadAlreadyExpired() {
    fixture.set(1, "k", "v", fixture.clock.millis);
    fixture.clock.millis++;
    watch(watcher, 0, "k");
    watches.swapping(fixture.db(0), fixture.db(1));
    fixture.keyspace.swap(0, 1);
    assertThat(watches.mustAbort(watcher)).isFalse();
    fixture.get(0, "k");
    assertThat(watches.mustAbort(watcher)).isFalse();
  }
}
