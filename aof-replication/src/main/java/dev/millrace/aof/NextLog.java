package dev.millrace.aof;

import java.io.IOException;

/** Creates the AOF that replaces the current one. */
@FunctionalInterface
interface NextLog {
  /** Builds the new AOF from the old segments, which are no longer in use. */
  RecoveredLog of(Segment[] before) throws IOException;
}
