package dev.millrace.engine.following.link;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records why the master link was lost, for the server log and INFO.
 *
 * <p>Owned by: the master link thread; any thread may call {@link #setCloseReason} and {@link
 * #reason}.
 */
final class LinkLoss {
  private static final Logger LOG = LoggerFactory.getLogger(MasterLink.class);

  private volatile String reason = "";
  private volatile @Nullable String closeReason;
  private volatile boolean isExpected;

  /**
   * Records why we are closing the connection. This reason is reported instead of the resulting
   * socket error.
   */
  void setCloseReason(String why) {
    closeReason = why;
  }

  /** Records that the next loss is intended. */
  void expect() {
    isExpected = true;
  }

  /** The reason for the last disconnect or failed attempt; empty if there was none. */
  String reason() {
    return reason;
  }

  /** Logs a bug, such as a broken invariant. */
  void reportDefect(ReplicaOf master, AssertionError defect) {
    reason = "an internal error occurred";
    LOG.error(
        "Dropping the link to master {} after an internal error; please report it",
        master.text(),
        defect);
  }

  /** Logs the failure with Redis's wording, which operators search for. */
  void report(ReplicaOf master, LinkState state, Exception failure) {
    if (isExpected) {
      isExpected = false;
      reason = "";
      return;
    }
    String what = "Replication error with master";
    if (failure instanceof SocketTimeoutException) {
      what =
          switch (state) {
            case CONNECT, CONNECTING, HANDSHAKE -> "Timeout connecting to the MASTER...";
            case SYNC ->
                "Timeout receiving bulk data from MASTER... If the problem persists try to set the"
                    + " 'repl-timeout' parameter in redis.conf to a larger value.";
            case CONNECTED -> "MASTER timeout: no data nor PING received...";
          };
    } else if (state == LinkState.CONNECTED) {
      what = "Connection with master lost.";
    }
    String localReason = closeReason;
    closeReason = null;
    String cause =
        switch (failure) {
          case UnknownHostException _ -> "cannot resolve the host name " + master.host();
          case IOException _ -> FileErrors.of(failure);
          default -> failure.toString();
        };
    if (failure instanceof UnloadableRdbException copy) {
      what = "Cannot load the full sync from master";
      cause =
          copy.getMessage()
              + (copy.isUnsupported()
                  ? ". Delete or convert the keys of this type on the master; the full sync is retried"
                  : "");
    }
    reason = (localReason == null ? cause : localReason).replaceAll("\\p{Cntrl}", " ");
    LOG.warn("{} {}:{}: {}", what, master.host(), master.port(), reason);
  }
}
