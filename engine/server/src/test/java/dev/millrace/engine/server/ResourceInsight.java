package dev.millrace.engine.server;

import static dev.millrace.engine.server.Insight.get;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.Journal;
import dev.millrace.aof.core.Pin;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.Hold;
import dev.millrace.engine.net.NetworkServer;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyPool;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets a simulation see what a server has taken from its pools. Like {@link Insight}, it works by
 * reflection. It changes nothing, and any simulated thread may call it.
 */
public final class ResourceInsight {

  private final Subsystems subsystems;
  private final NetworkServer network;

  public ResourceInsight(Server server) {
    subsystems = get(server, "subsystems", Subsystems.class);
    network = subsystems.listeners().network();
  }

  /** Describes what is in use, apart from pins and from what a running journal needs. */
  public List<String> inUse() {
    List<String> found = new ArrayList<>();
    ReplyPool replies = subsystems.core().dataset().replies;
    add(found, "connections", network.connectionCount());
    add(found, "clients", subsystems.core().clients().size());
    add(found, "blocked clients", subsystems.core().clients().blockedCount());
    add(found, "replicas", subsystems.master().replication().replicas().attached().size());
    add(found, "request batches", network.batchesMapped() - pooledBatches());
    add(found, "reply buffers", replies.mapped() - pooledReplies(replies));
    add(found, "holds", holds());
    add(found, "references to blocks", blockReferences());
    return found;
  }

  /** Describes the collections that contain a peer. Slow, because it visits every object. */
  public List<String> departedPeers() {
    return List.copyOf(DepartedPeers.in(subsystems));
  }

  private static void add(List<String> found, String what, long count) {
    if (count != 0) {
      found.add(what + ": " + count);
    }
  }

  private int pooledBatches() {
    return Stream.of(get(network, "loops", Object[].class))
        .map(loop -> get(get(loop, "mailbox", Object.class), "batches", Object.class))
        .mapToInt(pool -> get(pool, "free", Collection.class).size())
        .sum();
  }

  private static int pooledReplies(ReplyPool pool) {
    int pooled = 0;
    for (String size : List.of("small", "medium", "large")) {
      Object list = get(pool, size, Object.class);
      pooled += get(list, "returned", Collection.class).size();
      Object buffer = get(list, "top", Object.class);
      for (; buffer != null; buffer = ((ReplyBuffer) buffer).next()) {
        pooled++;
      }
    }
    return pooled;
  }

  public boolean isReplica() {
    return subsystems.following().role().master().isSet();
  }

  /** The pins of the current AOF. */
  public Stream<Pin> pins() {
    SegmentedLog log = subsystems.storage().store().aof().current();
    if (log == null) {
      return Stream.empty();
    }
    Object segments = get(get(log, "catalog", Object.class), "segments", Object.class);
    Object set = get(segments, "pins", Object.class);
    return Stream.of((Pin[]) Objects.requireNonNull(get(set, "pins", AtomicReference.class).get()));
  }

  private long holds() {
    Journal journal = runningJournal();
    Hold ofJournal = journal == null ? null : get(journal, "hold", Hold.class);
    return Stream.of(get(backlog(), "holds", Hold[].class))
        .filter(hold -> !hold.equals(ofJournal))
        .count();
  }

  /** Those of readers and slices. The backlog itself has one for each block. */
  private long blockReferences() {
    Object[] window = get(get(backlog(), "index", Object.class), "slots", Object[].class);
    Collection<?> retired = get(get(backlog(), "store", Object.class), "retired", Collection.class);
    long references =
        Stream.concat(Arrays.stream(window), retired.stream())
            .filter(Objects::nonNull)
            .mapToLong(block -> get(block, "references", Integer.class) - 1L)
            .sum();
    Journal journal = runningJournal();
    boolean journalHasOne =
        journal != null && get(get(journal, "reader", Object.class), "block", Object.class) != null;
    return journalHasOne ? references - 1 : references;
  }

  private Backlog backlog() {
    return subsystems.storage().store().backlog();
  }

  private @Nullable Journal runningJournal() {
    Journal journal = subsystems.storage().store().aof().journal();
    return journal == null || journal.state().isTerminal() ? null : journal;
  }
}
