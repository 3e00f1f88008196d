package dev.millrace.tools.undo;

/** What happens to a key that the job has changed. */
enum Outcome {
  PENDING,
  RESTORE,
  DELETE,
  /** It is as it was before the job, has been put back earlier, or would have expired anyway. */
  NOTHING_TO_DO,
  CONFLICT;

  boolean isWrite() {
    return this == RESTORE || this == DELETE;
  }
}
