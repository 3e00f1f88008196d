package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.pubsub.Frame;
import dev.millrace.engine.pubsub.PubSub;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One voter: the register that it keeps with the others, and who is told of it.
 *
 * <p>Owned by: the starting thread, then the executor thread; Ratis has threads of its own tell of
 * a new leader.
 */
final class Voter implements AutoCloseable {
  private final RegisterMachine machine = new RegisterMachine(this::switched);
  private volatile @Nullable PartContext server;
  private @Nullable RaftVoters voters;

  /** Joins the other voters. */
  void settle(PartContext around) throws IOException {
    server = around;
    Config config = around.config();
    List<ReplicaOf> named = config.consensus.voters.value();
    ReplicaOf self = self(named, config.network.port.intValue());
    List<ReplicaOf> there = OtherVoters.known(named, self, around);
    voters = new RaftVoters(config, self, there.isEmpty() ? named : there, machine);
  }

  private static ReplicaOf self(List<ReplicaOf> voters, int port) throws IOException {
    for (ReplicaOf voter : voters) {
      if (voter.port() == port && isHere(voter.host())) {
        return voter;
      }
    }
    throw new IOException(
        "consensus-voters does not include this server (port "
            + port
            + "): add the address at which the other voters reach it");
  }

  private static boolean isHere(String host) throws IOException {
    InetAddress address = InetAddress.getByName(host);
    return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
  }

  CommandGroup commands() {
    return new VoterCommands(
        machine.register(),
        () -> Objects.requireNonNull(server),
        () -> Objects.requireNonNull(voters));
  }

  /** Clients that know the leader by a Sentinel hear of a new one on its channel. */
  private void switched(String group, String before, String now) {
    PartContext around = server;
    ReplicaOf from = ReplicaOf.parse(before);
    ReplicaOf to = ReplicaOf.parse(now);
    if (around != null && from != null && to != null && !from.equals(to)) {
      List<String> words =
          List.of(
              group,
              from.host(),
              Integer.toString(from.port()),
              to.host(),
              Integer.toString(to.port()));
      around.executor().execute(() -> tell(around.channels(), String.join(" ", words)));
    }
  }

  private static void tell(PubSub channels, String text) {
    try (Frame channel = new Frame();
        Frame message = new Frame()) {
      channel.beginPart().raw("+switch-master");
      message.beginPart().raw(text);
      channels.publish(
          channel.address(), (int) channel.bytes(), message.address(), message.bytes());
    }
  }

  @Override
  public void close() throws IOException {
    if (voters != null) {
      voters.close();
    }
  }
}
