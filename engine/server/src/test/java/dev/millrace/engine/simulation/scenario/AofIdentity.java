package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.REPLACEMENT;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.server.Insight;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Knows which history the AOF on a server's disk must hold, and records {@link Event#REPLACEMENT}.
 * Only the disk can begin that event, so a server's opinion of its AOF suspends no check.
 */
final class AofIdentity {
  private static final Pattern MARKER = Pattern.compile("(restart|rollback)-\\d+-(?<id>\\w{40})");
  private static final Pattern REPLACED =
      Pattern.compile(
          "started a new AOF|sync: Finished with success|were not executed|which the master never had");

  private final Member member;
  private String id = "";
  private String serverId = "";
  private long restarts;

  /** Whether a promotion has begun an unrelated history, whose AOF is not written yet. */
  private boolean isOutdated;

  AofIdentity(Member member) {
    this.member = member;
    member.onServer(this::attach);
    member.disk.onRename(name -> {
      Matcher marker = MARKER.matcher(name);
      if (marker.lookingAt()) {
        id = marker.group("id");
        member.events.begin(REPLACEMENT);
      } else if (AofFiles.of(member).isOpeningGapTo(name)) {
        member.events.begin(REPLACEMENT);
      }
    });
    member.onLogLine(line -> {
      if (member.events.isOngoing(REPLACEMENT) && REPLACED.matcher(line).find()) {
        member.events.end(REPLACEMENT);
      }
    });
  }

  /** The replication ID of the AOF, unless that is being replaced. */
  String id() {
    return id;
  }

  private void attach(Insight server) {
    member.events.end(REPLACEMENT);
    restarts = -1;
    server.beforeReplies(() ->
        follow(server.storage().store().position().history(), server.storage().store().stream()));
  }

  private void follow(ReplicationHistory ids, ReplicationStream stream) {
    String current = ids.id().hex();
    if (current.equals(id) || stream.restarts() != restarts || member.events.isOngoing(NO_AOF)) {
      isOutdated = false;
    } else if (!current.equals(serverId)) {
      isOutdated |= !stream.isFollowing() && ids.earlier().isEmpty() && stream.offset() > 0;
    }
    serverId = current;
    restarts = stream.restarts();
    if (!isOutdated) {
      id = current;
    }
  }
}
