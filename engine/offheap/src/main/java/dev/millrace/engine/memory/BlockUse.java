package dev.millrace.engine.memory;

/** What a new block is for, as far as that decides how it is made. */
enum BlockUse {
  /** It is written before it is read, and may hold anything. */
  OVERWRITTEN,
  /** It holds zeros. */
  ZEROS,
  /** It holds zeros, and is read here and there: huge pages make that faster. */
  TABLE
}
