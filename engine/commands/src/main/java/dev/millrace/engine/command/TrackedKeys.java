package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Database;

/** Receives key changes in order to invalidate client-side caches. Owned by: executor thread. */
public interface TrackedKeys {
  /** Tracks no keys. */
  TrackedKeys NONE =
      new TrackedKeys() {
        @Override
        public int interest() {
          return 0;
        }

        @Override
        public void changed(Database database, long keyAddress, int keyLength, long hash) {}

        @Override
        public void flushed() {}
      };

  /** Returns nonzero if any client needs CLIENT TRACKING invalidations, otherwise 0. */
  int interest();

  /**
   * Called when a key is modified, expired or deleted. Tracking is by key name, regardless of
   * database.
   */
  void changed(Database database, long keyAddress, int keyLength, long hash);

  /** Called when one or all databases are flushed. */
  void flushed();
}
