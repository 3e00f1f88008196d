package dev.millrace.aof.files;

import java.io.IOException;

/** Thrown when the volume is full or the quota is exceeded. The write may be retried later. */
public final class DiskFullException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Wraps the underlying I/O error. */
  public DiskFullException(String message, IOException cause) {
    super(message, cause);
  }
}
