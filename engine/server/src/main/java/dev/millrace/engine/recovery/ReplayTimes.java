package dev.millrace.engine.recovery;

import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Tells a replay when its commands were written. Some commands of stock servers depend on the
 * clock.
 */
@FunctionalInterface
public interface ReplayTimes {
  /** The first record at or after an offset, or null. */
  @Nullable TimeMark firstFrom(long offset) throws IOException;
}
