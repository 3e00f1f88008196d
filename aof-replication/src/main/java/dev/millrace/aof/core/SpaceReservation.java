package dev.millrace.aof.core;

import java.io.IOException;

/** The disk space that a base in progress still needs. It comes before all other uses. */
public interface SpaceReservation {
  SpaceReservation NONE =
      new SpaceReservation() {
        @Override
        public long reservedBytes() {
          return 0;
        }

        @Override
        public boolean isShortOfSpace(long written) {
          return false;
        }
      };

  /** If less is free, old segments may be deleted even though a reader still needs them. */
  long reservedBytes();

  /** Whether an AOF that ends at this offset must not grow for now. Journal thread. */
  boolean isShortOfSpace(long written) throws IOException;
}
