package dev.millrace.tools.check;

/** The kinds of findings, in the order of a {@link Report}. */
enum Section {
  UNSUPPORTED("Millrace lacks"),
  DIFFERENT("Different in Millrace"),
  NOT_REPLICATED("Replication does not carry over"),
  NOT_CHECKED("Not checked"),
  SUPPORTED("Supported"),
  SIZING("Sizing"),
  WRITTEN("Written");

  final String heading;

  Section(String heading) {
    this.heading = heading;
  }
}
