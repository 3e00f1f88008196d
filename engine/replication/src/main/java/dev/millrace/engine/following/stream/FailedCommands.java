package dev.millrace.engine.following.stream;

import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.pipeline.UnexpectedErrors;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports commands from the master that fail on this replica because its data differs. If {@code
 * repl-sync-less} skipped the full sync, the replica is expected to lack keys, so such failures are
 * only counted.
 *
 * <p>Runs on: executor thread.
 *
 * @param onUnexpected run after each unexpected failure
 */
public record FailedCommands(
    ReplicaCondition condition, UnexpectedErrors unexpected, Runnable onUnexpected) {
  private static final Logger LOG = LoggerFactory.getLogger(FailedCommands.class);

  void report(Request request, ReplyWriter reply, long errors) {
    if (condition.lacksKeys()) {
      condition.missedKey();
      LOG.debug(
          "a command from the master failed because this replica skipped the full sync: {}",
          request.text(0));
    } else {
      unexpected.toMaster(request, reply, errors);
      onUnexpected.run();
    }
  }
}
