package dev.millrace.tools.restore;

import dev.millrace.aof.format.ShellWord;
import dev.millrace.tools.aof.RestorePoint;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prints what a restore has done, and the command that serves its result. */
record RestoreOutput(PrintWriter writer) {
  void report(String line) {
    writer.println(line);
    writer.flush();
  }

  void note(String text) {
    report("note: " + text);
  }

  void wouldHave(Path data, RestorePoint point) {
    report(data + " would have the dataset as of " + point.describe());
  }

  void printStart(Path data, RestorePoint point, String directives) {
    report(data + " has the dataset as of " + point.describe() + ". To serve it, run:");
    boolean isInstalled =
        Files.exists(Path.of(System.getProperty("millrace.home", ""), "bin", "millrace"));
    printCommand(isInstalled ? "millrace server" : "./millrace server", data, directives);
  }

  void printCommand(String program, Path data, String directives) {
    report(
        "  "
            + program
            + " --dir "
            + ShellWord.of(data.toString())
            + " --appendonly yes"
            + directives);
  }
}
