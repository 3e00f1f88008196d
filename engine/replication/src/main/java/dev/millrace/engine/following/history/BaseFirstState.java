package dev.millrace.engine.following.history;

/**
 * How far a replica is in a return with the base first: the value of {@code repl_skip_state}.
 *
 * <pre>
 *   NONE → LOADING → FETCHING → NONE
 *                    FETCHING ⇄ INCOMPLETE → NONE    when retention deletes the files before the gap
 * </pre>
 */
enum BaseFirstState {
  NONE,
  /** The master's base is arriving. The dataset is still the old one. */
  LOADING,
  /** The replica follows the stream after the base, and fetches what it has missed. */
  FETCHING,
  /** That fetch has met a limit, or has stalled. It is retried, but nothing waits for it. */
  INCOMPLETE
}
