package dev.millrace.tools.backup;

import java.io.IOException;

/** The Sentinels, voters or cluster nodes reply, but know no master yet. */
final class NoMasterException extends IOException {
  NoMasterException(String message) {
    super(message);
  }
}
