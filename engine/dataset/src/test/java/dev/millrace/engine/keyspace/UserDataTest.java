package dev.millrace.engine.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests {@code hide-user-data-from-log} with several servers in one JVM. */
class UserDataTest {
  @Test
  void dataShouldBeHiddenWhileAnyServerAsksForThat() {
    Runnable stopFirst = UserData.follow(() -> true);
    Runnable stopSecond = UserData.follow(() -> false);
    String withBoth = UserData.forLog("key");
    stopFirst.run();
    String withSecond = UserData.forLog("key");
    stopSecond.run();
    assertThat(withBoth).isEqualTo("*redacted*");
    assertThat(withSecond).isEqualTo("key");
  }
}
