package dev.millrace.engine.tls;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The conditions of CVE-2026-114938, by which malformed Base64 corrupts the heap. A condition that
 * cannot be read counts as met.
 *
 * @param hasVbmi whether the CPU is an x86-64 with AVX-512 VBMI
 * @param usesIntrinsic the JVM's flag {@code UseBASE64Intrinsics}
 */
public record Base64Flaw(Runtime.Version java, boolean hasVbmi, boolean usesIntrinsic) {
  /** Reads the conditions of this JVM. Does file I/O. */
  public static Base64Flaw ofThisJvm() {
    String architecture = System.getProperty("os.arch", "");
    boolean hasVbmi = hasVbmi(architecture, Path.of("/proc/cpuinfo"));
    // The management classes are slow to load, and the flag matters only on such a CPU.
    return new Base64Flaw(Runtime.version(), hasVbmi, hasVbmi && isIntrinsicOn());
  }

  static boolean hasVbmi(String architecture, Path cpuinfo) {
    if (!Set.of("amd64", "x86_64").contains(architecture)) {
      return false;
    }
    try (Stream<String> lines = Files.lines(cpuinfo)) {
      return lines
          .filter(line -> line.startsWith("flags"))
          .findFirst()
          .map(flags -> flags.contains("avx512vbmi"))
          .orElse(true);
    } catch (IOException _) {
      return true;
    }
  }

  static boolean isIntrinsicOn() {
    try {
      HotSpotDiagnosticMXBean jvm =
          ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      return jvm == null || !jvm.getVMOption("UseBASE64Intrinsics").getValue().equals("false");
    } catch (IllegalArgumentException | LinkageError _) {
      // Another JVM than HotSpot, or a runtime without the module jdk.management.
      return true;
    }
  }

  boolean canBeReached() {
    return hasVbmi && usesIntrinsic && !isFixed();
  }

  /** No fix is listed for Java 26, and an early-access build may predate the fix. */
  private boolean isFixed() {
    return switch (java.feature()) {
      case 25 -> isAtLeast("25.0.5.1");
      case 27 -> isAtLeast("27.0.1.1");
      default -> isAtLeast("28");
    };
  }

  private boolean isAtLeast(String version) {
    return java.compareToIgnoreOptional(Runtime.Version.parse(version)) >= 0;
  }
}
