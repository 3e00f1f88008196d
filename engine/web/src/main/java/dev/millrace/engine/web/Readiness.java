package dev.millrace.engine.web;

import dev.millrace.engine.part.OwnCommands;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.replication.LinkStatus;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Decides whether clients should be sent to this server, by asking the guards that would refuse
 * their commands.
 *
 * <p>Runs on: executor thread.
 */
final class Readiness {
  /** States in which commands may be accepted, but on data that is missing or about to change. */
  private static final List<String> UNREADY_FIELDS =
      List.of(
          "loading:1",
          "aof_last_write_status:err",
          "master_sync_in_progress:1",
          "repl_stuck:1",
          "voter_ready:0");

  /** What the clients will do. */
  enum Purpose {
    READS,
    WRITES
  }

  private final PartContext server;

  Readiness(PartContext server) {
    this.server = server;
  }

  /** Why the server is not ready; empty if it is. */
  Optional<String> obstacle(Purpose purpose, Info info) {
    if (purpose == Purpose.WRITES && !server.config().mode().keepsData()) {
      return Optional.of("This is a Sentinel or a voter: it holds no data.");
    }
    OwnCommands commands = server.commands();
    // PING fails with MISCONF. DEL stands for the writes because a server at maxmemory must stay
    // reachable for the clients that would make room.
    List<String> probes =
        purpose == Purpose.READS ? List.of("get", "ping") : List.of("get", "ping", "del");
    return info.fields().entrySet().stream()
        .map(field -> field.getKey() + ":" + field.getValue())
        .filter(UNREADY_FIELDS::contains)
        .findFirst()
        .or(() -> probes.stream().map(commands::refusal).filter(Objects::nonNull).findFirst())
        .or(() -> asReplica(purpose));
  }

  private Optional<String> asReplica(Purpose purpose) {
    LinkStatus link = server.role().link();
    if (link != null && purpose == Purpose.WRITES) {
      return Optional.of("This server is a replica.");
    }
    return link != null && !link.isConnected() && server.replication().offset() == 0
        ? Optional.of("This replica has no data yet: it has never synced with its master.")
        : Optional.empty();
  }
}
