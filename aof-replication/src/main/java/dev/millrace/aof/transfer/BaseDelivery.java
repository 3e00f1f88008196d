package dev.millrace.aof.transfer;

import dev.millrace.aof.files.SegmentFile;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A base, and how one connection gets it.
 *
 * @param conversion null if the replica reads the base as it is stored
 */
public record BaseDelivery(
    BaseFile file, @Nullable Function<SegmentFile, BaseConversion> conversion, Next next) {
  /** What follows the base on its connection. */
  public enum Next {
    STREAM,
    NOTHING
  }
}
