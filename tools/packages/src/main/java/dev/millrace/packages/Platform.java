package dev.millrace.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Describes the platform components for the SBOM: the Java runtime and the image's Debian packages.
 */
final class Platform {
  private Platform() {}

  /** Describes the bundled jlink runtime, using the JDK's {@code release} file. */
  static Component runtime(Path release) throws IOException {
    String text = Files.readString(release);
    String version = field(text, "JAVA_RUNTIME_VERSION");
    return new Component(
        field(text, "IMPLEMENTOR"),
        "OpenJDK",
        version,
        "pkg:generic/openjdk@" + URLEncoder.encode(version, UTF_8),
        field(text, "SOURCE_REPO"),
        List.of("GPL-2.0-with-classpath-exception"),
        List.of(
            "The licences of the Java runtime and of its third-party code are in its directory runtime/legal."),
        List.of());
  }

  /** The packages that dpkg's status file lists below a root directory. */
  static List<Component> debianPackages(Path root) throws IOException {
    String system = Files.readString(root.resolve("usr/lib/os-release"));
    List<Component> packages = new ArrayList<>();
    for (String entry : Files.readString(root.resolve("var/lib/dpkg/status")).split("\n\n")) {
      String name = field(entry, "Package");
      String version = field(entry, "Version");
      String copyright = "usr/share/doc/" + name + "/copyright";
      if (!Files.exists(root.resolve(copyright))) {
        throw new IOException("the image lacks the licence of " + name + ": /" + copyright);
      }
      String purl =
          "pkg:deb/%1$s/%2$s@%3$s?arch=%4$s&distro=%1$s-%5$s"
              .formatted(
                  field(system, "ID"),
                  name,
                  URLEncoder.encode(version, UTF_8),
                  field(entry, "Architecture"),
                  field(system, "VERSION_ID"));
      packages.add(
          new Component(
              "",
              name,
              version,
              purl,
              field(entry, "Homepage"),
              List.of("see /" + copyright),
              List.of(),
              List.of()));
    }
    return packages;
  }

  /** The value in a line {@code Name: value} or {@code NAME="value"}. */
  private static String field(String text, String name) {
    Matcher line = Pattern.compile("(?m)^" + name + "(?:: |=)\"?([^\"\n]*)").matcher(text);
    return line.find() ? line.group(1) : "";
  }
}
