package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.ConfigException;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.Security;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateKey;
import java.util.Objects;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests private key formats written by {@code openssl}. The keys in the test resources are
 * throwaway keys.
 */
class PrivateKeyFileTest {
  private static final String PASSWORD = "secret";

  private static Path key(String name) throws URISyntaxException {
    return Path.of(
        Objects.requireNonNull(PrivateKeyFileTest.class.getResource("/keys/" + name + ".pem"))
            .toURI());
  }

  @ParameterizedTest
  @CsvSource({
    "rsa, rsa-pkcs1",
    "rsa, rsa-pkcs1-aes256",
    "rsa, rsa-pkcs1-des3",
    "rsa, rsa-pkcs8-encrypted",
    "rsa, rsa-pkcs8-des3",
    "rsa, rsa-pkcs8-scrypt",
    "ec, ec-pkcs8-aes192",
    "ec, ec-pkcs8-camellia",
    "ec, ec-pkcs8-pbes2-des3",
    "ec, ec-sec1",
    "ec, ec-sec1-aes128"
  })
  void shouldReadTheSameKeyInEveryForm(String plain, String other) throws Exception {
    assertThat(secret(PrivateKeyFile.read(key(other), PASSWORD)))
        .isEqualTo(secret(PrivateKeyFile.read(key(plain), "")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ec-pkcs8-md5-des-accented", "ec-pkcs8-scrypt-accented", "ec-sec1-accented"})
  void shouldAcceptAPassphraseThatIsNotAscii(String name) throws Exception {
    assertThat(secret(PrivateKeyFile.read(key(name), "s\u00e9cr\u20act")))
        .isEqualTo(secret(PrivateKeyFile.read(key("ec"), "")));
  }

  @Test
  void shouldReadTheSameEcKeyInAnApplicationThatHasRegisteredBouncyCastle() throws Exception {
    Security.addProvider(new BouncyCastleProvider());
    try {
      assertThat(PrivateKeyFile.read(key("ec"), "").getAlgorithm()).isEqualTo("EC");
    } finally {
      Security.removeProvider(BouncyCastleProvider.PROVIDER_NAME);
    }
  }

  private static BigInteger secret(PrivateKey key) {
    return key instanceof ECPrivateKey curve
        ? curve.getS()
        : ((RSAPrivateKey) key).getPrivateExponent();
  }

  @Test
  void shouldReportTheFileAndReasonForAnUnusableKey(@TempDir Path directory) throws Exception {
    Path encrypted = key("rsa-pkcs8-encrypted");
    assertRefused(encrypted, "", " is encrypted, but no passphrase is configured for it");
    assertRefused(encrypted, "wrong", " cannot be decrypted: check its passphrase");
    assertRefused(key("ec-sec1-aes128"), "wrong", " cannot be decrypted: check its passphrase");
    assertThatThrownBy(() -> PrivateKeyFile.read(key("ec-pkcs8-costly-scrypt"), PASSWORD))
        .hasMessageContainingAll("openssl pkey -aes256", "need over 64 MB");
    assertRefused(directory.resolve("none"), "", ": No such file or directory");
    assertRefused(write(directory, "hello"), "", " contains no private key");
    assertRefused(
        write(directory, "-----BEGIN PRIVATE KEY-----\nAAAA\n"), "", " is truncated or corrupt");
    assertRefused(
        write(directory, "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"),
        "",
        " contains no usable private key");
  }

  private static Path write(Path directory, String text) throws IOException {
    return Files.writeString(directory.resolve("key.pem"), text);
  }

  private static void assertRefused(Path file, String password, String why) {
    assertThatThrownBy(() -> PrivateKeyFile.read(file, password))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(file + why);
  }
}
