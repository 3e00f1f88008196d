package dev.millrace.engine.web;

import static dev.millrace.engine.web.Condition.AOF_FILE_BAD;
import static dev.millrace.engine.web.Condition.AOF_IN_DOUBT;
import static dev.millrace.engine.web.Condition.AOF_NEEDS_REPAIR;
import static dev.millrace.engine.web.Condition.AOF_WRITE_FAILING;
import static dev.millrace.engine.web.Condition.CERTIFICATE_EXPIRING;
import static dev.millrace.engine.web.Condition.FSYNC_HANGS;
import static dev.millrace.engine.web.Condition.MASTER_REFUSES_WRITES;
import static dev.millrace.engine.web.Condition.MEMORY_NEAR_LIMIT;
import static dev.millrace.engine.web.Condition.NOT_READY;
import static dev.millrace.engine.web.Condition.OUT_OF_MEMORY;
import static dev.millrace.engine.web.Condition.REJECTS_CONNECTIONS;
import static dev.millrace.engine.web.Condition.SNAPSHOT_FAILING;
import static dev.millrace.engine.web.Condition.WRITES_WAIT_FOR_DISK;
import static dev.millrace.engine.web.Wording.bytes;
import static dev.millrace.engine.web.Wording.duration;
import static dev.millrace.engine.web.Wording.sentence;

import java.time.Duration;
import java.util.List;

/**
 * Finds the conditions of the alert groups on availability and persistence.
 *
 * <p>Owned by: http thread.
 */
final class ServerChecks {
  private static final double MEMORY_SHARE_MAX = 0.9;
  private static final double STALLED_SHARE_MAX = 0.05;
  private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(14);
  private static final Duration FSYNC_MAX = Duration.ofSeconds(30);

  private final RecentGrowth rejections =
      new RecentGrowth("rejected_connections", Duration.ofMinutes(5));
  private final RecentGrowth oomErrors =
      new RecentGrowth(ErrorMetrics::oomErrors, Duration.ofMinutes(5));
  private final RecentGrowth badFiles = new RecentGrowth("aof_bad_files", Duration.ofHours(1));
  private final RecentGrowth stalledMicros =
      new RecentGrowth("write_stall_total_microseconds", Duration.ofMinutes(5));

  void sample(Facts facts) {
    List.of(rejections, oomErrors, badFiles, stalledMicros)
        .forEach(counter -> counter.sample(facts));
  }

  void check(Facts facts, List<Finding> found) {
    checkReadiness(facts, found);
    checkLimits(facts.info(), found);
    checkFiles(facts.info(), found);
    checkDiskSpeed(facts.info(), found);
  }

  private static void checkReadiness(Facts facts, List<Finding> found) {
    InfoReply info = facts.info();
    if (facts.unready().isPresent()
        && !info.is("consensus_state", "following")
        && !info.is("repl_skip_state", "loading")) {
      found.add(
          new Finding(NOT_READY, "This server is not ready: " + sentence(facts.unready().get()))
              .expectedIf(ReplicaChecks.isStarting(info)));
    }
    if (facts.unwritable().isPresent() && info.is("role", "master") && !info.is("loading", "1")) {
      found.add(
          new Finding(
              MASTER_REFUSES_WRITES,
              "This master refuses writes: " + sentence(facts.unwritable().get())));
    }
  }

  private void checkLimits(InfoReply info, List<Finding> found) {
    double used = info.value("used_memory");
    double limit = info.value("maxmemory");
    if (limit > 0 && used / limit > MEMORY_SHARE_MAX && info.is("maxmemory_policy", "noeviction")) {
      found.add(
          new Finding(
              MEMORY_NEAR_LIMIT,
              "The data takes %s of %s. At that limit, a master refuses writes."
                  .formatted(bytes(used), bytes(limit))));
    }
    if (oomErrors.total() > 0) {
      found.add(
          new Finding(
              OUT_OF_MEMORY,
              "Commands refused with OOM in the last 5 minutes: "
                  + (long) oomErrors.total()
                  + "."));
    }
    if (rejections.total() > 0) {
      found.add(
          new Finding(
              REJECTS_CONNECTIONS,
              "Connections rejected in the last 5 minutes: " + (long) rejections.total() + "."));
    }
    double validSeconds = info.value("tls_cert_expires_in_seconds");
    if (validSeconds < CERTIFICATE_NOTICE.toSeconds()) {
      String when = validSeconds < 0 ? "has expired" : "expires in " + duration(validSeconds);
      found.add(new Finding(CERTIFICATE_EXPIRING, "A TLS certificate " + when + "."));
    }
  }

  private void checkFiles(InfoReply info, List<Finding> found) {
    if (info.is("aof_last_write_status", "err")) {
      found.add(new Finding(AOF_WRITE_FAILING, "The AOF cannot be written."));
    }
    if (info.is("rdb_last_bgsave_status", "err") || info.is("aof_last_bgrewrite_status", "err")) {
      found.add(
          new Finding(SNAPSHOT_FAILING, "The last RDB file or AOF base could not be written."));
    }
    if (info.is("aof_needs_repair", "1")) {
      found.add(
          new Finding(
              AOF_NEEDS_REPAIR,
              "A file that a restart needs is missing or corrupt, so a crash loses the dataset."));
    }
    if (info.value("aof_doubtful_commands") > 0) {
      found.add(new Finding(AOF_IN_DOUBT, "A power failure may have corrupted a value."));
    }
    if (badFiles.total() > 0) {
      found.add(
          new Finding(AOF_FILE_BAD, "A missing or corrupt AOF file was found in the last hour."));
    }
  }

  private void checkDiskSpeed(InfoReply info, List<Finding> found) {
    double fsyncSeconds = info.value("aof_current_fsync_microseconds") / 1e6;
    if (fsyncSeconds > FSYNC_MAX.toSeconds()) {
      found.add(
          new Finding(
              FSYNC_HANGS,
              "An fsync began %s ago. A power failure would lose all writes since."
                  .formatted(duration(fsyncSeconds))));
    }
    if (stalledMicros.perSecond() / 1e6 > STALLED_SHARE_MAX) {
      found.add(
          new Finding(
              WRITES_WAIT_FOR_DISK,
              "Writes waited for the disk for %s of the last 5 minutes."
                  .formatted(duration(stalledMicros.total() / 1e6))));
    }
  }
}
