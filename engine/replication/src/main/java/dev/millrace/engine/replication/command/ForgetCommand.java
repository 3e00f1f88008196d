package dev.millrace.engine.replication.command;

import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.absent.AbsentReplicas;
import dev.millrace.engine.replication.forecast.AbsenceWatch;
import org.jspecify.annotations.Nullable;

/**
 * {@code MILLRACE FORGET ip port}: removes an absent replica. It replies once the list is on disk
 * and with the connected replicas, so that neither a restart nor a failover undoes it.
 *
 * <p>Runs on: executor thread.
 */
public record ForgetCommand(
    AbsentReplicas absent, AbsenceWatch absences, ReplicaListCommand list, Clients clients) {
  void run(Call call) {
    long port = call.longArgument(3);
    if (port < 0 || port > 65_535) {
      throw new CommandError("ERR Invalid port");
    }
    if (!absent.forget(new ReplicaOf(call.text(2), (int) port))) {
      call.reply().integer(0);
      return;
    }
    Waiting waiting = Waiting.begin(clients, call);
    list.afterNextList(() ->
        absences.save(failure -> waiting.end(client -> writeForgotten(client.reply(), failure))));
  }

  private static void writeForgotten(ReplyWriter reply, @Nullable String failure) {
    if (failure == null) {
      reply.integer(1);
    } else {
      reply.error("ERR the replica is forgotten, but a restart would list it again: " + failure);
    }
  }
}
