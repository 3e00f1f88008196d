package dev.millrace.embedded;

import java.util.ArrayList;
import java.util.List;

/** The JVM flags that the server needs. */
final class RequiredFlags {
  private static final Module BASE = Object.class.getModule();

  /**
   * The unnamed module, for which the JVM flags are checked. This class's own module would be the
   * wrong one: this class may be on the module path, but the server always runs in an unnamed
   * module.
   */
  private static final Module UNNAMED = ClassLoader.getSystemClassLoader().getUnnamedModule();

  private RequiredFlags() {}

  /** Throws if a flag is missing. The message lists all flags. */
  static void check() {
    List<String> all = new ArrayList<>();
    boolean missing = false;
    for (String name : List.of("sun.nio.ch", "jdk.internal.ref")) {
      all.add("--add-exports=java.base/" + name + "=ALL-UNNAMED");
      missing |= !BASE.isExported(name, UNNAMED);
    }
    for (String name : List.of("java.nio", "java.lang.reflect")) {
      all.add("--add-opens=java.base/" + name + "=ALL-UNNAMED");
      missing |= !BASE.isOpen(name, UNNAMED);
    }
    all.add("--enable-native-access=ALL-UNNAMED");
    missing |= !UNNAMED.isNativeAccessEnabled();
    all.add("--sun-misc-unsafe-memory-access=allow");
    if (missing) {
      throw new IllegalStateException(
          "Millrace needs these JVM flags (in Maven, put them in <argLine> of"
              + " maven-surefire-plugin): "
              + String.join(" ", all));
    }
  }
}
