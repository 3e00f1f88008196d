package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Check;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.ClientScheduler;
import dev.millrace.engine.net.RequestBatch;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Passes clients to the {@link BatchRunner}: those that an earlier round has deferred, those with a
 * new batch in the {@link RequestRing}, and those whose wait has ended. A new batch never overtakes
 * a deferred one, unless it is a replica's.
 *
 * <p>Owned by: executor thread.
 */
final class ClientTurns {
  private static final int BATCHES_PER_ROUND = 64;

  /**
   * A round ends and sends its replies after this many commands. I/O threads and clients can then
   * work in parallel with the next round.
   */
  private static final int COMMANDS_PER_ROUND = 256;

  private final Environment environment;
  private final RequestRing ring;
  private final ClientScheduler scheduler;
  private final BatchRunner runner;
  private final LookAhead lookAhead;
  private final RoundStatistics rounds;
  private final @Nullable RequestBatch[] taken = new @Nullable RequestBatch[BATCHES_PER_ROUND];
  private int takenCount;
  private int takenNext;

  /** The time that clients' commands have taken in this round. */
  private long clientNanos;

  ClientTurns(
      RequestRing ring,
      ClientScheduler scheduler,
      BatchRunner runner,
      LookAhead lookAhead,
      RoundStatistics rounds) {
    this.environment = ring.environment();
    this.ring = ring;
    this.scheduler = scheduler;
    this.runner = runner;
    this.lookAhead = lookAhead;
    this.rounds = rounds;
  }

  /** Runs deferred batches and then new ones. Returns whether there were any. */
  boolean runBatches(long startNanos) {
    boolean hadWork = scheduler.hasDeferred();
    long at = hadWork ? runDeferred(startNanos) : startNanos;
    // Behind deferred clients the whole ring is read, or a replica's ACK would wait for all of
    // them while the periodic jobs time that replica out.
    do {
      pollBatches();
      hadWork |= takenCount > 0;
      if (!scheduler.hasDeferred()) {
        lookAhead(takenCount);
      }
      at = runTaken(at);
      ring.release();
    } while (takenCount > 0 && scheduler.hasDeferred());
    clientNanos += at - startNanos;
    return hadWork;
  }

  /** Runs the first client whose wait has ended. Returns false if there is none. */
  boolean runReleased() {
    Client client = scheduler.startReleased();
    if (client == null) {
      return false;
    }
    long start = environment.nanoTime();
    clientNanos += runOrDefer(client, start) - start;
    return true;
  }

  void runAllReleased() {
    while (scheduler.hasReleased()) {
      runReleased();
    }
  }

  /**
   * Outside a round, runs the batches that have left the ring, and a bounded number of new ones.
   */
  void runOutsideRound() {
    while (scheduler.hasDeferred()) {
      runDeferred(environment.nanoTime());
    }
    runTaken(environment.nanoTime());
    pollBatches();
    runTaken(environment.nanoTime());
    ring.release();
  }

  /** Returns the time that clients' commands have taken since the previous call. */
  long takeClientNanos() {
    long nanos = clientNanos;
    clientNanos = 0;
    return nanos;
  }

  private long runDeferred(long startNanos) {
    long at = startNanos;
    int commands = 0;
    while (commands < COMMANDS_PER_ROUND && !runner.isRoundOver(at)) {
      Client client = scheduler.startDeferred();
      if (client == null) {
        break;
      }
      commands += Objects.requireNonNull(client.batch()).count() - client.nextCommand();
      at = runner.run(client, at);
      if (client.isRunning()) {
        scheduler.deferFirst(client);
      }
    }
    return at;
  }

  private void pollBatches() {
    takenCount = 0;
    takenNext = 0;
    int commands = 0;
    for (RequestBatch batch = ring.poll(); batch != null; batch = ring.poll()) {
      taken[takenCount] = batch;
      takenCount++;
      commands += batch.count();
      if (takenCount == BATCHES_PER_ROUND || commands >= COMMANDS_PER_ROUND) {
        break;
      }
    }
    rounds.took(takenCount, commands);
  }

  private long runTaken(long startNanos) {
    long at = startNanos;
    while (takenNext < takenCount) {
      RequestBatch batch = batchTaken(takenNext);
      taken[takenNext] = null;
      takenNext++;
      Client client = clientOf(batch);
      if (!scheduler.start(client, batch)) {
        continue;
      }
      if (scheduler.hasDeferred() && !client.isReplica()) {
        scheduler.deferLast(client);
      } else {
        at = runOrDefer(client, at);
      }
    }
    return at;
  }

  private long runOrDefer(Client client, long startNanos) {
    long at = runner.run(client, startNanos);
    if (client.isRunning()) {
      scheduler.deferLast(client);
    }
    return at;
  }

  /**
   * Prefetches data for the first {@link LookAhead#GROUP} commands of every batch. Short batches
   * need no further prefetching.
   */
  private void lookAhead(int count) {
    if (count == 1 && batchTaken(0).count() == 1) {
      return;
    }
    for (int i = 0; i < count; i++) {
      lookAhead.loadBuckets(batchTaken(i), 0, databaseOf(batchTaken(i)));
    }
    for (int i = 0; i < count; i++) {
      lookAhead.loadEntries(batchTaken(i), 0, databaseOf(batchTaken(i)));
    }
    lookAhead.endEntries();
    for (int i = 0; i < count; i++) {
      lookAhead.loadMembers(batchTaken(i), 0, databaseOf(batchTaken(i)));
    }
    lookAhead.endMembers();
  }

  private RequestBatch batchTaken(int i) {
    return Objects.requireNonNull(taken[i]);
  }

  private static int databaseOf(RequestBatch batch) {
    Client client = (Client) batch.connection().attachment();
    return client == null ? 0 : client.database();
  }

  private Client clientOf(RequestBatch batch) {
    Client client = (Client) batch.connection().attachment();
    if (client == null) {
      // The connection is so new that its registration is still queued. Register it now.
      ring.runConnections();
      client = (Client) batch.connection().attachment();
    }
    Check.that(client != null, "a batch of a connection nobody announced");
    return Objects.requireNonNull(client);
  }
}
