package dev.millrace.tools;

/**
 * Runs several tools in one JVM, which then writes their AOT cache ({@code config/rehearse.sh}). It
 * exits at the first one that fails.
 */
final class TrainingRun {
  private TrainingRun() {}

  /** Each argument is one command line. */
  static void main(String[] commandLines) {
    for (String commandLine : commandLines) {
      Millrace.main(commandLine.split(" ", -1));
    }
  }
}
