package dev.millrace.engine.memory;

/** The intended use of a new block, which determines how it is allocated. */
enum BlockUse {
  /** Uninitialized: the caller writes before reading. */
  OVERWRITTEN,
  /** Zero-filled. */
  ZEROS,
  /** Zero-filled and randomly accessed, so it benefits from huge pages. */
  TABLE
}
