package dev.millrace.tools.backup;

import java.io.IOException;

/**
 * Thrown when the Sentinels, voters or cluster nodes are reachable but do not know of a master yet.
 */
final class NoMasterException extends IOException {
  NoMasterException(String message) {
    super(message);
  }
}
