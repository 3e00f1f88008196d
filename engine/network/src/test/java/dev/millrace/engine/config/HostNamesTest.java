package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostNamesTest {
  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.1", "::1", "[2001:db8::1]", "::ffff:10.0.0.1"})
  void anIpAddressShouldBeRecognized(String host) {
    assertThat(HostNames.isIpAddress(host)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "localhost", "10.0.0.1.example", "10.0.0.256", "cafe", "0x7f.0.0.1"})
  void aNameShouldNotPassForAnIpAddress(String host) {
    assertThat(HostNames.isIpAddress(host)).isFalse();
  }
}
