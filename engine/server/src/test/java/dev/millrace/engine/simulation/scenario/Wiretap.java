package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import dev.millrace.engine.simulation.machine.World;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Connects the sockets and the executor of one server process to its {@link ReplyRules}, {@link
 * WaitRules} and {@link RetentionRules}. The executor shows only which reply belongs to which
 * write; all else comes from sockets and the disk.
 */
final class Wiretap {
  /** A link that is closed this soon after a demotion is closed because of it. */
  private static final long DEMOTION_NANOS = Duration.ofMillis(100).toNanos();

  private static final long OBSERVATION_NANOS = Duration.ofMillis(200).toNanos();

  private final World world;
  private final Deployment deployment;
  private final Member member;
  private final Insight server;
  private final ReplicationStream stream;
  private final ReplyRules rules;
  private final WaitRules waits;
  private final RetentionRules retention;
  private final List<ReplicaLink> links = new ArrayList<>();
  private final Map<String, ClientLink> clients = new HashMap<>();
  private long observedNanos;
  private boolean isMaster;
  private long demotedNanos = -DEMOTION_NANOS;

  Wiretap(World world, Deployment deployment, Checks checks, Member member, Insight server) {
    this.world = world;
    this.deployment = deployment;
    this.member = member;
    this.server = server;
    stream = server.storage().store().stream();
    rules = new ReplyRules(world, member, checks);
    waits = new WaitRules(deployment, member, links, checks.tally());
    retention = new RetentionRules(world, member, links, checks.coverage());
  }

  void attach() {
    member.host.tapAccepted(this::accepted);
    member.onLogLine(rules::logged);
    member.disk.beforeDeletion(retention::deleting);
    server.afterEffect((_, address, length) -> executed(address, length));
    server.beforeReplies(this::roundEnded);
  }

  private Tap accepted(SimulatedSocket socket) {
    String address = socket.remote().getAddress().getHostAddress();
    if (address.equals(world.clients().address())) {
      ClientLink link = new ClientLink(socket, rules::replied, waits);
      clients.put(address + ":" + socket.remote().getPort(), link);
      return link;
    }
    ReplicaLink link =
        new ReplicaLink(world, deployment.at(address), socket, stream::offset, this::closing);
    links.add(link);
    rules.opened(link);
    return link;
  }

  private Optional<ClientLink> linkOf(@Nullable Client client) {
    return Optional.ofNullable(client)
        .map(Client::connection)
        .map(Connection::remoteAddress)
        .map(clients::get);
  }

  private void executed(long address, long length) {
    Client client = server.currentClient();
    if (client == null || stream.isFollowing()) {
      return;
    }
    byte[] head = new byte[(int) Math.min(length, 20)];
    Memory.get(address, head, 0, head.length);
    String name = new String(head, StandardCharsets.ISO_8859_1);
    ClientLink.Write write =
        new ClientLink.Write(stream.offset(), world.nanos(), name.contains("FLUSHALL"));
    rules.executed(write);
    linkOf(client).ifPresent(link -> link.executed(write, name, client.reply().bytesPending()));
  }

  private void roundEnded() {
    noteRole();
    rules.roundEnded(stream.offset());
    if (!links.isEmpty() && world.nanos() - observedNanos > OBSERVATION_NANOS) {
      observedNanos = world.nanos();
      retention.observe();
    }
    for (Client client : server.clients().withOutput()) {
      linkOf(client).ifPresent(link -> link.roundEnded(client.reply().bytesPending()));
    }
    for (Client client : server.clients().all()) {
      linkOf(client).flatMap(ClientLink::oldestHeld).ifPresent(rules::holds);
    }
  }

  private void noteRole() {
    if (isMaster && stream.isFollowing()) {
      demotedNanos = world.nanos();
    } else if (!isMaster && !stream.isFollowing()) {
      // From now on it acknowledges writes of a new history, which the old links must not carry.
      demotedNanos = -DEMOTION_NANOS;
      rules.promoted();
    }
    isMaster = !stream.isFollowing();
  }

  private void closing(ReplicaLink link) {
    noteRole();
    rules.closing(link, member.isRunning() && world.nanos() - demotedNanos < DEMOTION_NANOS);
  }
}
