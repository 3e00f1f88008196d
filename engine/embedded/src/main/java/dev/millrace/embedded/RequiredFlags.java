package dev.millrace.embedded;

import java.util.ArrayList;
import java.util.List;

/** The JVM flags that the server needs. */
final class RequiredFlags {
  private static final Module BASE = Object.class.getModule();

  /**
   * The module whose access is checked. The server always runs in an unnamed module, even if this
   * class is on the module path.
   */
  private static final Module HERE = ClassLoader.getSystemClassLoader().getUnnamedModule();

  private RequiredFlags() {}

  /** Throws if a flag is missing. The message lists all flags. */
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
