package dev.millrace.aof.core;

import java.io.IOException;

/** Creates the AOF that replaces the current one. */
@FunctionalInterface
public interface AofFactory {
  /**
   * Creates the new AOF.
   *
   * @param before the segments of the old AOF, which no reader or writer uses any more
   */
  RecoveredLog of(Segment[] before) throws IOException;
}
