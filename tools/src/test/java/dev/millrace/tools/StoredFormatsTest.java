package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Program;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import redis.clients.jedis.util.SafeEncoder;

/**
 * Opens a data directory and a backup of every format. Each was written by the release of that
 * format, which also gave the digest. They hold every type that the release had.
 */
@Tag("server")
class StoredFormatsTest {
  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({
    "1, 2480, 4252278b9b3ab54e329e6315c762433830d1cdbd",
    "2, 5076, 9235ac7c7cc0e2912e0174a6b478e6f759c4db46",
    "3, 5076, 9235ac7c7cc0e2912e0174a6b478e6f759c4db46",
    "4, 5117, 30230f451d1e17821c0c645a9de8a546ec5c5852",
    "5, 5117, 30230f451d1e17821c0c645a9de8a546ec5c5852",
    "6, 5123, 6d33604746ced16ac188ed1c6d861a954deb4911",
    "7, 5123, 6d33604746ced16ac188ed1c6d861a954deb4911",
    "8, 5123, 6d33604746ced16ac188ed1c6d861a954deb4911",
    "9, 5123, 6d33604746ced16ac188ed1c6d861a954deb4911",
    "10, 5123, 6d33604746ced16ac188ed1c6d861a954deb4911",
    "11, 5123, 6d33604746ced16ac188ed1c6d861a954deb4911",
    "12, 5123, 6d33604746ced16ac188ed1c6d861a954deb4911"
  })
  void whatAReleaseHasStoredShouldOpenWhole(int format, long keys, String digest) throws Exception {
    assertHolds(unpack(format, "data"), keys, digest);

    // Backups exist since format 2.
    if (format > 1) {
      Path restored = root.resolve("restored");
      CommandLineRun restore = CommandLineRun.of("restore", unpack(format, "backup"), restored);
      assertThat(restore.status()).as(restore.err()).isZero();
      assertHolds(restored, keys, digest);
    }
  }

  private Path unpack(int format, String name) throws Exception {
    Path archive = Path.of("src/test/resources/formats", format + "/" + name + ".tar.gz");
    Path directory = Files.createDirectory(root.resolve(name));
    Program.run(directory, "tar", "-xzof", archive.toAbsolutePath().toString()).outputOfSuccess();
    return directory;
  }

  private static void assertHolds(Path directory, long keys, String digest) throws Exception {
    try (LiveServer server = new LiveServer(directory)) {
      Object reply =
          server.client().sendCommand(() -> "MILLRACE".getBytes(StandardCharsets.UTF_8), "DIGEST");
      assertThat(SafeEncoder.encodeObject(reply).toString())
          .endsWith("keys, " + keys + ", digest, " + digest + "]");
      assertThat(server.client().fcall("kept_f", List.of("key"), List.of("value"))).isEqualTo("OK");
    }
  }
}
