package dev.millrace.engine.recovery;

/** A listener for loading progress. Throwing an exception aborts the load. */
public interface LoadProgress {
  /** A no-op listener. */
  LoadProgress NONE =
      new LoadProgress() {
        @Override
        public void read(long bytes) {}

        @Override
        public void afterEach() {}
      };

  /** Reports the total number of bytes read. */
  void read(long bytes);

  /** Called after each key is loaded or command is replayed. */
  void afterEach();

  /** Reports that the dataset lacks an unsupported write of its AOF. */
  default void skippedWrite() {}
}
