package dev.millrace.tools.aof;

import picocli.CommandLine.Option;

/** The option that stands in for a lost record of an empty start. */
public final class EmptyStart {
  @Option(
      names = "--assume-empty-start",
      description =
          "Assert that the dataset was empty at offset 0, where a server's directory does not record it. If the server began from an RDB file or a full sync, the result lacks that data.")
  private boolean isAssumed;

  /** Makes the timeline restorable from offset 0, if the option is given. */
  public void applyTo(Timeline timeline) {
    if (isAssumed) {
      timeline.newest().assumeEmptyStart();
    }
  }
}
