package dev.millrace.packages.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.engine.testing.NetworkNamespace;
import java.io.IOException;
import java.nio.file.Path;

/** A release to upgrade from, built once from the repository's history. */
enum EarlierRelease {
  FIRST("0.1.0", "9ee902f5"),
  FIRST_WITH_CHART("0.2.0", "5ab28786");

  private final String version;
  private final String commit;

  EarlierRelease(String version, String commit) {
    this.version = version;
    this.commit = commit;
  }

  /**
   * Returns the image tag. It includes the commit, because the current build may have the same
   * version number.
   */
  String tag() {
    return version + "-" + commit;
  }

  Path image() {
    return Programs.CACHE.resolve("millrace-" + version + ".image.tar");
  }

  Path chart() {
    return Programs.CACHE.resolve("millrace-" + version + ".tgz");
  }

  /**
   * Builds the release. Call this outside the {@link NetworkNamespace}, because Maven needs network
   * access.
   */
  void build() throws IOException {
    Process build =
        new ProcessBuilder(Programs.resource("earlier-release"), commit, image().toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(build.getInputStream().readAllBytes(), UTF_8);
    if (build.onExit().join().exitValue() != 0) {
      throw new IOException("Cannot build release " + version + ":\n" + output);
    }
  }
}
