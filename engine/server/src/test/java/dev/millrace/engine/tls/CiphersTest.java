package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** OpenSSL's words for ciphers. */
class CiphersTest {
  private static final String[] ENABLED = {
    "TLS_AES_256_GCM_SHA384",
    "TLS_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
    "TLS_DHE_RSA_WITH_AES_256_CBC_SHA256",
    "TLS_EMPTY_RENEGOTIATION_INFO_SCSV"
  };

  @ParameterizedTest
  @CsvSource({
    "'', 2345",
    "DEFAULT:!MEDIUM, 2345",
    "HIGH:!aNULL:!MD5:!RSA, 2345",
    "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384, 32",
    "ECDHE-RSA-CHACHA20-POLY1305, 4",
    "DHE-RSA-AES256-SHA256, 5",
    "EECDH+AESGCM:EDH+AES, 235",
    "ALL:!aRSA, 2",
    "ALL:+ECDHE, 5234",
    "ALL:-ECDHE:CHACHA20 @STRENGTH, 54"
  })
  void shouldChooseWhatOpenSslWould(String expression, String indexes) throws ConfigException {
    String[] expected =
        ("01" + indexes).chars().mapToObj(digit -> ENABLED[digit - '0']).toArray(String[]::new);
    assertThat(Ciphers.choose(ENABLED, expression, "")).containsExactly(expected);
  }

  @Test
  void shouldChooseThoseOfTls13ByTheirNamesAndRefuseWhatNamesNone() throws ConfigException {
    assertThat(
            Ciphers.choose(ENABLED, "ECDSA", "TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_CCM_SHA256"))
        .containsExactly(ENABLED[1], ENABLED[2]);
    assertThatThrownBy(() -> Ciphers.choose(ENABLED, "", "nonsense"))
        .hasMessage("tls-ciphersuites 'nonsense' matches no supported cipher");
    assertThatThrownBy(() -> Ciphers.choose(ENABLED, "RC4:!ALL", ""))
        .hasMessage("tls-ciphers 'RC4:!ALL' matches no supported cipher");
  }
}
