package dev.millrace.engine.replication.command;

import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.replication.absent.AbsentReplica;
import dev.millrace.engine.replication.absent.AbsentReplicas;
import dev.millrace.engine.replication.absent.Coverage;
import dev.millrace.engine.replication.absent.InheritedReplicas;
import dev.millrace.engine.replication.absent.KnownReplica;
import dev.millrace.engine.replication.absent.KnownReplica.Status;
import dev.millrace.engine.replication.absent.ReplicaList;
import dev.millrace.engine.replication.attached.Capability;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.forecast.Lag;
import dev.millrace.engine.replication.forecast.LagWatch;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * {@code REPLCONF other-replicas}: sends a replica the {@link ReplicaList}, from which it takes its
 * {@link InheritedReplicas}. A server that is itself a replica passes its own list on.
 *
 * <p>Runs on: executor thread.
 */
public final class ReplicaListCommand {
  /** Replicas ask once a second. One that has been silent for this long is not waited for. */
  private static final long SILENT_MILLIS = 3000;

  private static final CommandError MALFORMED =
      new CommandError("ERR REPLCONF " + ReplicaList.OPTION + " takes a list of replicas");

  /** Work that waits until each of these clients has asked again. */
  private record Waiter(Set<Client> clients, Runnable work) {}

  private final ReplicaLinks replication;
  private final LagWatch lags;
  private final Map<Client, Long> askedMillis = new HashMap<>();
  private final List<Waiter> waiters = new ArrayList<>();

  public ReplicaListCommand(ReplicaLinks replication, LagWatch lags) {
    this.replication = replication;
    this.lags = lags;
  }

  /** Replies with the list, in which this server has the address {@code self}. */
  public void run(Call call, ReplicaOf self) {
    Client client = call.client();
    long nowMillis = call.serverMillis();
    AbsentReplicas absent = replication.replicas().absent();
    Set<ReplicaOf> seen = new HashSet<>();
    for (KnownReplica named : parse(call)) {
      seen.add(named.address());
      if (named.status() != Status.MASTER) {
        // After a failover, a replica may have stayed with the former master.
        absent.followsAnother(named.position(), replication.offset(), nowMillis);
      }
    }
    ResyncSources sources = replication.resyncs().expectedSources();
    Stream<KnownReplica> others =
        Stream.of(connected(), absent.asKnown(), passedOn())
            .flatMap(List::stream)
            .filter(each -> seen.add(each.address()))
            .filter(
                each -> !each.status().needsHistory() || Coverage.serves(sources, each.position()));
    call.reply().bulk(ReplicaList.format(self, replication.history().id(), others, nowMillis));
    askedMillis.put(client, nowMillis);
    waiters.forEach(waiter -> waiter.clients().remove(client));
  }

  private static List<KnownReplica> parse(Call call) {
    Connection connection = call.client().connection();
    String peerHost = connection == null ? "" : Replica.withoutPort(connection.remoteAddress());
    try {
      return ReplicaList.parse(
          call.request().text(2, ReplicaList.BYTES_MAX), peerHost, call.serverMillis());
    } catch (IllegalArgumentException e) {
      throw MALFORMED;
    }
  }

  private List<KnownReplica> connected() {
    List<KnownReplica> known = new ArrayList<>();
    for (Replica replica : replication.replicas().attached()) {
      AbsentReplica position = replica.listedPosition();
      if (position != null) {
        Status status =
            lags.lagMillis(replica) < Lag.CAUGHT_UP_MILLIS ? Status.CURRENT : Status.LAGGING;
        known.add(
            new KnownReplica(
                status,
                position.afterCrash(position.sinceMillis()),
                null,
                replica.options().has(Capability.MILLRACE)));
      }
    }
    return known;
  }

  /** For the asking replica, this server's master is one more server that is current. */
  private List<KnownReplica> passedOn() {
    return replication.replicas().inherited().all().stream()
        .map(each ->
            each.status() == Status.MASTER
                ? new KnownReplica(
                    Status.CURRENT, each.position().withOffset(replication.offset()), null, true)
                : each)
        .toList();
  }

  /**
   * Runs the work in a later round, once every replica that asks for the list has got it again, or
   * is silent.
   */
  void afterNextList(Runnable work) {
    waiters.add(new Waiter(new HashSet<>(askedMillis.keySet()), work));
  }

  /** Called ten times a second. */
  public void tick(long nowMillis) {
    askedMillis.values().removeIf(millis -> nowMillis - millis >= SILENT_MILLIS);
    for (Waiter waiter : List.copyOf(waiters)) {
      waiter.clients().retainAll(askedMillis.keySet());
      if (waiter.clients().isEmpty()) {
        waiters.remove(waiter);
        waiter.work().run();
      }
    }
  }
}
