package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.testing.Program;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing of OpenSSL cipher lists. */
@Tag("server")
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
    "DEFAULT:!MEDIUM, 2435",
    "HIGH:!aNULL:!MD5:!RSA, 2435",
    "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384, 32",
    "ECDHE-RSA-CHACHA20-POLY1305, 4",
    "DHE-RSA-AES256-SHA256, 5",
    "EECDH+AESGCM:EDH+AES, 235",
    "ECDH+AESGCM:ECDH+CHACHA20, 234",
    "HIGH:!CBC, 243",
    "HIGH:!SHA1:!SHA256:!SHA384, 243",
    "HIGH:!aECDH:!EDH-DSS-DES-CBC3-SHA:!KRB5-DES-CBC3-SHA:!EXPORT:!AES256-SHA, 2435",
    "TLS_AES_128_GCM_SHA256:TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, 3",
    "ALL:@SECLEVEL=4, 245",
    "ALL:!aRSA, 2",
    "ALL:+ECDHE, 5243",
    "ALL:-ECDHE:CHACHA20 @STRENGTH, 54"
  })
  void shouldSelectTheSameCiphersAsOpenSsl(String expression, String indexes)
      throws ConfigException {
    String[] expected =
        ("01" + indexes).chars().mapToObj(digit -> ENABLED[digit - '0']).toArray(String[]::new);
    assertThat(Ciphers.choose(ENABLED, expression, "")).containsExactly(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HIGH:!cbc",
        "HIGH:!GCM",
        "HIGH:!ECDHE-RSA-AES128-CBC-SHA",
        "HIGH:ECDHE+AESGMC",
        "HIGH:@STRONG",
        "HIGH:@SECLEVEL=6",
        "HIGH:! CBC",
        "HIGH|AES",
        "DEFAULTS"
      })
  void shouldRejectUnknownKeywordsAlthoughOpenSslIgnoresThem(String expression) {
    assertThatThrownBy(() -> Ciphers.choose(ENABLED, expression, ""))
        .hasMessageMatching("tls-ciphers: (unknown cipher or keyword|syntax error at) '.*'");
  }

  @Test
  @Tag("long")
  void shouldMatchOpenSslForRandomCipherLists(@TempDir Path directory) throws ConfigException {
    String[] words =
        """
        ALL HIGH MEDIUM FIPS TLSv1.2 TLSv1 TLSv1.0 SSLv3 ECDH ECDHE EECDH kECDHE kEECDH DH DHE RSA
        kRSA aRSA ECDSA aECDSA aNULL AES AES128 AES256 AESGCM CHACHA20 CBC SHA SHA1 SHA256 SHA384
        """
            .strip()
            .split("\\s+");
    // Do not compare the DHE (finite-field Diffie-Hellman) ciphers, because some OpenSSL builds
    // lack them.
    List<String> compared =
        Cipher.ALL.stream().map(Cipher::name).filter(name -> !name.startsWith("TLS_DHE")).toList();
    String openssl = Program.require("openssl").toString();
    SplittableRandom random = new SplittableRandom(51);
    for (int round = 0; round < 300; round++) {
      StringBuilder list = new StringBuilder(random.nextBoolean() ? "DEFAULT" : "AESGCM");
      for (int rules = random.nextInt(1, 6); rules > 0; rules--) {
        list.append(List.of(":", ":", ",", ":!", ":-", " +").get(random.nextInt(6)));
        list.append(words[random.nextInt(words.length)]);
        list.append(random.nextInt(4) == 0 ? "+" + words[random.nextInt(words.length)] : "");
        list.append(random.nextInt(10) == 0 ? ":@STRENGTH" : "");
      }
      String output =
          Program.run(directory, openssl, "ciphers", "-stdname", list.toString()).output();
      assertThat(CipherList.evaluate(list.toString()).stream().filter(compared::contains))
          .as("%s", list)
          .containsExactlyElementsOf(
              Stream.of(output.split("\\s+")).filter(compared::contains).toList());
    }
  }

  @Test
  void shouldSelectTls13SuitesByName() throws ConfigException {
    assertThat(
            Ciphers.choose(ENABLED, "ECDSA", "TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_CCM_SHA256"))
        .containsExactly(ENABLED[1], ENABLED[2]);
    assertThatThrownBy(() -> Ciphers.choose(ENABLED, "", "nonsense"))
        .hasMessage("tls-ciphersuites: 'nonsense' is not a TLS 1.3 cipher suite");
    assertThatThrownBy(() -> Ciphers.choose(ENABLED, "RC4:!ALL", ""))
        .hasMessage("tls-ciphers 'RC4:!ALL' matches no supported cipher");
  }
}
