package dev.millrace.tools.undo;

/**
 * Why a key is left alone.
 *
 * @param detail what {@code kind} has to name, such as a command
 * @param cause the same as {@code kind}, or that of the key from which the conflict was passed on
 */
record Conflict(Kind kind, String detail, Kind cause) {
  /** The reasons, weakest first. A key reports its strongest. */
  enum Kind {
    RECEIVED("it holds data that was moved from %s", true),
    REPEATED("another selected command changed it again, %s", true),
    DIFFERS("its live value is not the one that the selected commands left", true),
    WRITTEN("written since by %s", true),
    /** As RECEIVED, but --overwrite does not put the other key back, so this has the only copy. */
    ONLY_COPY("it holds data that was moved from %s", false),
    RETURNED("it has the value that the selected commands left, but was put back since; %s", false),
    SEVERAL_STREAMS("it was also in %s during the period; only `restore --key` replaces it", false),
    LINKED("a compaction rule links it with %s; only `restore --key` replaces it", false),
    SWAPPED("a SWAPDB has moved it to db %s; swap the databases back, and run undo again", false),
    REFUSED("%s", false);

    private final String text;

    /** False if it may be wrong, or is impossible, to put back the value before the job. */
    final boolean canBeOverwritten;

    Kind(String text, boolean canBeOverwritten) {
      this.text = text;
      this.canBeOverwritten = canBeOverwritten;
    }
  }

  Conflict(Kind kind, String detail) {
    this(kind, detail, kind);
  }

  Conflict(Kind kind) {
    this(kind, "");
  }

  /** The conflict of a key that got data from {@code giver}, which the report may not list. */
  Conflict passedOnBy(String giver) {
    return kind != cause
        ? this
        : new Conflict(
            kind.canBeOverwritten ? Kind.RECEIVED : Kind.ONLY_COPY,
            "'" + giver + "', which is in conflict: " + describe(),
            kind);
  }

  String describe() {
    return kind.text.replace("%s", detail);
  }
}
