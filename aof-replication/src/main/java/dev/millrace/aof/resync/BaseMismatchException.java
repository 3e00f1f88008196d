package dev.millrace.aof.resync;

import java.io.IOException;

/** What was received is not the base that the master announced, so none of it may be kept. */
public final class BaseMismatchException extends IOException {
  private static final long serialVersionUID = 1L;

  BaseMismatchException(String message) {
    super(message);
  }
}
