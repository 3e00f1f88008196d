package dev.millrace.embedded;

import java.util.ArrayList;
import java.util.List;

/** What a JVM must be told before Millrace can run in it. */
final class RequiredFlags {
  private static final Module BASE = Object.class.getModule();
  private static final Module HERE = RequiredFlags.class.getModule();

  private RequiredFlags() {}

  /** Throws with all flags there are, when one is missing. */
  static void check() {
    List<String> all = new ArrayList<>();
    boolean missing = false;
    for (String name : List.of("sun.nio.ch", "jdk.internal.ref")) {
      all.add("--add-exports=java.base/" + name + "=ALL-UNNAMED");
      missing |= !BASE.isExported(name, HERE);
    }
    for (String name : List.of("java.nio", "java.lang.reflect")) {
      all.add("--add-opens=java.base/" + name + "=ALL-UNNAMED");
      missing |= !BASE.isOpen(name, HERE);
    }
    all.add("--enable-native-access=ALL-UNNAMED");
    missing |= !HERE.isNativeAccessEnabled();
    all.add("--sun-misc-unsafe-memory-access=allow");
    if (missing) {
      throw new IllegalStateException(
          "Millrace needs these JVM flags (in Maven, put them in <argLine> of"
              + " maven-surefire-plugin): "
              + String.join(" ", all));
    }
  }
}
