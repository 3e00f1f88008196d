package dev.millrace.tools.undo;

/**
 * Why a key is left alone.
 *
 * @param detail what {@code kind} has to name, such as a command
 */
record Conflict(Kind kind, String detail) {
  /** The reasons, weakest first. A key reports its strongest. */
  enum Kind {
    RECEIVED("it holds data that was moved from a key in conflict, %s", true),
    REPEATED("another selected command changed it again, %s", true),
    DIFFERS("its live value is not the one that the selected commands left", true),
    WRITTEN("written since by %s", true),
    RETURNED("it has the value that the selected commands left, but was put back since", false),
    SEVERAL_STREAMS("it was also in %s during the period", false),
    LINKED("a compaction rule links it with %s", false);

    private final String text;

    /** False if the value before the job may not be the right one to put back. */
    final boolean canBeOverwritten;

    Kind(String text, boolean canBeOverwritten) {
      this.text = text;
      this.canBeOverwritten = canBeOverwritten;
    }
  }

  Conflict(Kind kind) {
    this(kind, "");
  }

  String describe() {
    return kind.text.replace("%s", detail)
        + (kind.canBeOverwritten ? "" : "; only `restore --key` replaces it");
  }
}
