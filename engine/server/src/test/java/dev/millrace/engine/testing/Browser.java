package dev.millrace.engine.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Headless Chromium, for tests of the status page. */
public final class Browser {
  private Browser() {}

  /** Runs it with this profile directory, and returns its output. */
  public static String run(Path profile, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Program.require("chromium").toString(),
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--hide-scrollbars",
                "--window-size=1100,1720",
                "--virtual-time-budget=3000",
                "--user-data-dir=" + profile));
    if (System.getProperty("user.name").equals("root")) {
      // Chromium does not start as root without this flag.
      command.add("--no-sandbox");
    }
    command.addAll(List.of(arguments));
    return Program.run(profile, command.toArray(String[]::new)).outputOfSuccess();
  }
}
