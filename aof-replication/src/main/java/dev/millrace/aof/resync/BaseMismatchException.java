package dev.millrace.aof.resync;

import java.io.IOException;

/**
 * Thrown when a received base snapshot does not match the announced length or checksum. All
 * received bytes must be discarded.
 */
public final class BaseMismatchException extends IOException {
  private static final long serialVersionUID = 1L;

  BaseMismatchException(String message) {
    super(message);
  }
}
