package dev.millrace.tools.backup.source;

import java.io.IOException;

/**
 * Thrown when the Sentinels, voters or cluster nodes are reachable but do not know of a master yet.
 */
public final class NoMasterException extends IOException {
  NoMasterException(String message) {
    super(message);
  }
}
