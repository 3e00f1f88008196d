package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.util.Base64;
import javax.crypto.spec.DHParameterSpec;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what {@code tls-dh-params-file} decides. */
class DhParametersTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"2048, false", "4096, true"})
  void aGroupAbove2048BitsShouldExceedThoseOfJava(int bits, boolean exceeds) throws Exception {
    AlgorithmParameters group = AlgorithmParameters.getInstance("DH");
    group.init(new DHParameterSpec(BigInteger.ONE.shiftLeft(bits - 1), BigInteger.TWO));
    Path file =
        Files.writeString(
            directory.resolve("dh.pem"),
            "-----BEGIN DH PARAMETERS-----\n"
                + Base64.getMimeEncoder().encodeToString(group.getEncoded())
                + "\n-----END DH PARAMETERS-----\n");
    assertThat(DhParameters.exceedJavasGroups(file)).isEqualTo(exceeds);
  }
}
