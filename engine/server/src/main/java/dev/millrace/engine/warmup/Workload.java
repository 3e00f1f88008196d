package dev.millrace.engine.warmup;

import dev.millrace.engine.config.ConfigFileException;
import java.io.IOException;
import java.util.Objects;
import java.util.SplittableRandom;

/**
 * A fixed number of rounds of requests, among which rare events happen: snapshots, flushes and
 * reconnects. Those are frequent at first, so that the JIT compiler has seen their branches before
 * it compiles a method. An interrupted workload continues on a new {@link Stage}.
 *
 * <p>Owned by: one thread at a time.
 */
final class Workload {
  /**
   * The rounds on the first stage. Stopping a stage takes new branches, which would discard
   * compiled code if it first happened at the end.
   */
  private static final int FIRST_STAGE_ROUNDS = 250;

  private static final int SHORT_PIPELINE_MAX = 24;
  private static final int LONG_PIPELINE_MAX = 400;
  private static final int ROUNDS_PER_LONG_PIPELINE = 16;
  private static final int ROUNDS_PER_DIALOGUE = 2;
  private static final int EVENT_ROUNDS_MIN = 10;

  /** The distance between events grows by this part of the rounds that have run. */
  private static final int EVENT_SPREAD_DIVISOR = 16;

  // In each cycle the dataset is flushed, grows under the real server's settings, and is evicted.
  private static final int EVENTS_PER_CYCLE = 16;
  private static final int BULK_ROUNDS = 100;
  private static final int EVICTION_EVENT = 12;
  private static final String MAXMEMORY = "4mb";

  /** An event loop needs about half of these to notice a quick client. */
  private static final int POLLED_REQUESTS = 700;

  /** Decides whether the next round runs on this stage, and may delay it. */
  interface Gate {
    boolean pass() throws InterruptedException;
  }

  private final Host host;
  private final int rounds;
  private final int singleRequests;
  private final SplittableRandom random = new SplittableRandom(1);
  private int round;
  private int nextEventRound;
  private int events;
  private int bulkEndRound;

  /** Each round has {@code singleRequests} that are not pipelined. */
  Workload(Host host, int rounds, int singleRequests) {
    this.singleRequests = singleRequests;
    this.host = host;
    this.rounds = rounds;
  }

  /** Runs the remaining rounds. Returns false if the gate has stopped them. */
  boolean run(Stage.Part part, Gate gate)
      throws IOException, InterruptedException, ConfigFileException {
    Requests requests = new Requests(random);
    return runUntil(FIRST_STAGE_ROUNDS, part, gate, requests)
        && runUntil(rounds, part, gate, requests);
  }

  private boolean runUntil(int end, Stage.Part part, Gate gate, Requests requests)
      throws IOException, InterruptedException, ConfigFileException {
    if (round >= end) {
      return true;
    }
    try (Stage stage = new Stage(host);
        WarmUpClients clients = new WarmUpClients(stage::connect, requests, random);
        Dialogues dialogues = new Dialogues(stage::connect, new Templates(random))) {
      stage.open(part);
      clients.connect();
      clients.loadScripts();
      if (part == Stage.Part.REPLICATION) {
        clients.awaitReplica();
      }
      // A new stage is empty, so it begins a cycle.
      events = 0;
      nextEventRound = round;
      for (; round < end && gate.pass(); round++) {
        if (round >= nextEventRound) {
          nextEventRound = round + EVENT_ROUNDS_MIN + round / EVENT_SPREAD_DIVISOR;
          dialogues.runRare();
          causeEvent(part, stage, clients);
        }
        if (round < bulkEndRound) {
          clients.sendBulk();
        }
        for (int i = 0; i < singleRequests; i++) {
          clients.sendAlone();
        }
        if (round % ROUNDS_PER_DIALOGUE == 0 && !isEvicting()) {
          dialogues.runNext();
        } else {
          clients.sendConcurrently();
        }
        boolean isLong = random.nextInt(ROUNDS_PER_LONG_PIPELINE) == 0;
        clients.sendPipelines(isLong ? LONG_PIPELINE_MAX : SHORT_PIPELINE_MAX);
      }
      return round == end;
    }
  }

  private void causeEvent(Stage.Part part, Stage stage, WarmUpClients clients) throws IOException {
    clients.reconnect();
    switch (events++ % EVENTS_PER_CYCLE) {
      case 0 -> {
        clients.run("FLUSHALL", "ASYNC");
        setMemory(clients, real("maxmemory"), real("maxmemory-policy"));
        bulkEndRound = round + BULK_ROUNDS;
        causePolling(clients);
      }
      case EVICTION_EVENT -> limitMemory(clients);
      case EVENTS_PER_CYCLE - 2 -> clients.run("CLIENT", "KILL", "TYPE", "replica");
      default -> {}
    }
    if (part != Stage.Part.REQUESTS) {
      stage.writeBase();
      // Without a pause, or the snapshot would end before the next write.
      for (int i = 0; i < 3; i++) {
        clients.sendPipelines(LONG_PIPELINE_MAX);
      }
    }
  }

  /** Polling is otherwise off, because it would use up the rehearsal's CPU time. */
  private void causePolling(WarmUpClients clients) throws IOException {
    clients.run("CONFIG", "SET", "io-poll-time", real("io-poll-time"));
    clients.sendInSuccession(POLLED_REQUESTS);
    clients.run("CONFIG", "SET", "io-poll-time", "0");
  }

  /** A dialogue's keys would then disappear between its steps. */
  private boolean isEvicting() {
    return (events - 1) % EVENTS_PER_CYCLE >= EVICTION_EVENT;
  }

  private void limitMemory(WarmUpClients clients) throws IOException {
    String policy = real("maxmemory-policy");
    setMemory(clients, MAXMEMORY, policy.equals("noeviction") ? "allkeys-lru" : policy);
  }

  private static void setMemory(WarmUpClients clients, String bytes, String policy)
      throws IOException {
    clients.run("CONFIG", "SET", "maxmemory", bytes, "maxmemory-policy", policy);
  }

  private String real(String directive) {
    return Objects.requireNonNull(host.config().find(directive)).text();
  }
}
