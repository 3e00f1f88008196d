package dev.millrace.engine.replication.attached;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the replica address that INFO and ROLE report to Sentinel. */
class ReplicaAddressTest {
  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:6380, 127.0.0.1",
    "[::1]:6380, ::1",
    "[2001:db8::7]:6380, 2001:db8::7",
    "/run/millrace.sock, /run/millrace.sock"
  })
  void shouldStripThePortAndBrackets(String socketAddress, String address) {
    assertThat(Replica.withoutPort(socketAddress)).isEqualTo(address);
  }
}
