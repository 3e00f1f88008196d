package dev.millrace.engine.protocol;

/** The command metadata needed before execution, for key hashing and prefetching. */
public interface KnownCommand {
  /** The index of the first key argument, where the command name is 0; 0 if there is no key. */
  int firstKey();

  /**
   * For a command whose keys follow their count, such as EVAL: the index of the first one, if the
   * count is not 0. Otherwise 0.
   */
  default int firstCountedKey() {
    return 0;
  }

  /**
   * The index of the argument that is looked up within the first key's collection, such as a hash
   * field or a set member; 0 if there is none.
   */
  default int member() {
    return 0;
  }
}
