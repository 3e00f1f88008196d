package dev.millrace.engine.recovery;

/** Is notified while a dataset loads. An exception that it throws ends the load. */
public interface LoadProgress {
  /** For a load that is not watched. */
  LoadProgress NONE =
      new LoadProgress() {
        @Override
        public void read(long bytes) {}

        @Override
        public void afterEach() {}
      };

  /** This many bytes have been read in total. */
  void read(long bytes);

  /** A key was loaded, or a command replayed. */
  void afterEach();
}
