package dev.millrace.tools.store.s3;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NoProxyTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10.0.0.0/8, .svc | 10.96.3.4 | true",
        "10.0.0.0/8, .svc | 11.0.0.1 | false",
        "10.0.0.0/8, .svc | store.db.svc | true",
        "10.0.0.0/8, .svc | store.example | false",
        "192.168.4.0/23 | 192.168.5.255 | true",
        "192.168.4.0/23 | 192.168.6.0 | false",
        "fd00::/8 | [fd12::1] | true",
        "fd00::1 | [fd00::1] | true",
        "0.0.0.0/0 | [fd12::1] | false",
        "10.0.0.0/33, 10.0.0.0/x | 10.0.0.0 | false",
        "* | store.example | true"
      })
  void shouldMatchHostsByDomainOrCidrRange(String list, String host, boolean isDirect) {
    assertThat(NoProxy.covers(list, host)).isEqualTo(isDirect);
  }
}
