package dev.millrace.engine.consensus;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Verifies a voter with {@link VoterTrust} before a node uses the connection.
 *
 * <p>Threads: any that may block.
 */
final class VoterCheck {
  /** The reason for trusting a voter. */
  enum Basis {
    /**
     * The voter knows this node's group ID. This proof lasts for the lifetime of the connection.
     */
    PROOF,
    /** A majority of the voters currently belongs to the same deployment as this voter. */
    MAJORITY
  }

  private final PluginContext server;
  private final List<ReplicaOf> configured;
  private final VoterTrust trust;

  VoterCheck(PluginContext server, Supplier<String> groupId) {
    this.server = server;
    configured = server.config().consensus.voters.value();
    trust =
        new VoterTrust(
            configured.stream().map(ReplicaOf::text).collect(Collectors.toSet()), groupId);
  }

  /**
   * Verifies the voter at the other end of a connection.
   *
   * @throws IOException on an I/O error, or if the voter is not trusted
   */
  Basis verify(ReplicaOf voter, VoterConnection open) throws IOException, InterruptedException {
    VoterIdentity identity = identityOf(open);
    if (trust.isProven(identity)) {
      return Basis.PROOF;
    }
    if (isBacked(voter, identity)) {
      return Basis.MAJORITY;
    }
    throw new IOException(
        "it may belong to another deployment: it does not know this node's group, and no majority"
            + " of consensus-voters confirms it");
  }

  private boolean isBacked(ReplicaOf voter, VoterIdentity identity) throws InterruptedException {
    List<VoterIdentity> replies = new ArrayList<>(List.of(identity));
    List<ReplicaOf> others =
        configured.stream().filter(each -> !each.equals(voter)).distinct().toList();
    BlockingQueue<Optional<VoterIdentity>> arriving = new ArrayBlockingQueue<>(configured.size());
    for (ReplicaOf other : others) {
      server
          .machine()
          .environment()
          .newThread("check-voter", () -> arriving.add(ask(other)))
          .start();
    }
    for (int pending = others.size(); pending > 0; pending--) {
      if (trust.isBacked(identity, replies, false)) {
        return true;
      }
      arriving.take().ifPresent(replies::add);
    }
    return trust.isBacked(identity, replies, true);
  }

  private Optional<VoterIdentity> ask(ReplicaOf voter) {
    try (VoterConnection open = VoterConnection.to(voter, server)) {
      return Optional.of(identityOf(open));
    } catch (IOException | RuntimeException unreachable) {
      return Optional.empty();
    }
  }

  private VoterIdentity identityOf(VoterConnection open) throws IOException {
    String name = server.config().consensus.group.value();
    String reply = open.askForLine("VOTER", "IDENTITY", name);
    VoterIdentity identity = reply.startsWith("+") ? VoterIdentity.of(reply.substring(1)) : null;
    if (identity == null) {
      throw new IOException("the voter replies to VOTER IDENTITY: " + reply);
    }
    return identity;
  }
}
