package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the security provider is in the JVM. No test decodes malformed Base64. */
class CertificateGuardTest {
  private static final Base64Flaw REACHABLE =
      new Base64Flaw(Runtime.Version.parse("25.0.3"), true, true);

  private static List<String> providers() {
    return Arrays.stream(Security.getProviders()).map(Provider::getName).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "25.0.3+9-LTS, true, true, true",
    "25.0.5.0.3, true, true, true",
    "25.0.5.1+2-LTS, true, true, false",
    "25.0.6, true, true, false",
    "26.0.2.1, true, true, true",
    "27.0.1, true, true, true",
    "27.0.1.1+4, true, true, false",
    "28-ea+3, true, true, true",
    "28+36, true, true, false",
    "25.0.3, false, true, false",
    "25.0.3, true, false, false"
  })
  void theProviderShouldBeInstalledOnlyWhereTheFlawCanBeReached(
      String java, boolean hasVbmi, boolean usesIntrinsic, boolean isInstalled) {
    try (CertificateGuard guard = new CertificateGuard()) {
      guard.enable(new Base64Flaw(Runtime.Version.parse(java), hasVbmi, usesIntrinsic));
      assertThat(providers().contains("MillraceDerOnly")).isEqualTo(isInstalled);
    }
  }

  @Test
  void theProviderShouldLeaveWithTheLastServer() {
    List<String> before = providers();
    try (CertificateGuard last = new CertificateGuard()) {
      CertificateGuard first = new CertificateGuard();
      first.enable(REACHABLE);
      last.enable(REACHABLE);
      last.enable(REACHABLE);
      first.close();
      first.close();
      assertThat(providers()).startsWith("MillraceDerOnly").hasSize(before.size() + 1);
    }
    assertThat(providers()).isEqualTo(before);
  }

  @Test
  void aServerShouldNeitherRelyOnNorRemoveTheProviderOfAnotherClassLoader() {
    Security.insertProviderAt(new DerOnlyProvider("MillraceDerOnly"), 1);
    try {
      try (CertificateGuard guard = new CertificateGuard()) {
        guard.enable(REACHABLE);
        assertThat(providers()).startsWith("MillraceDerOnly2", "MillraceDerOnly");
      }
      assertThat(providers()).startsWith("MillraceDerOnly");
    } finally {
      Security.removeProvider("MillraceDerOnly");
    }
  }

  @Test
  void theFlagOfOurLaunchersShouldBeRecognized() {
    assertThat(Base64Flaw.isIntrinsicOn()).isFalse();
  }

  @Test
  void aCpuShouldCountAsAffectedUnlessItIsKnownToLackVbmi(@TempDir Path directory)
      throws IOException {
    Path cpuinfo = directory.resolve("cpuinfo");
    assertThat(Base64Flaw.hasVbmi("amd64", cpuinfo)).isTrue();
    assertThat(Base64Flaw.hasVbmi("aarch64", cpuinfo)).isFalse();
    Files.writeString(cpuinfo, "processor\t: 0\nflags\t\t: fpu avx2 avx512f\n");
    assertThat(Base64Flaw.hasVbmi("amd64", cpuinfo)).isFalse();
    Files.writeString(cpuinfo, "processor\t: 0\nflags\t\t: fpu avx512f avx512vbmi umip\n");
    assertThat(Base64Flaw.hasVbmi("amd64", cpuinfo)).isTrue();
  }
}
