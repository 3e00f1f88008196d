package dev.millrace.engine.consensus;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.member.Voters;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the voters, one request at a time. Polls and proposals are hedged: if one voter
 * is slow, the next is asked too. The slow voter may have been on the same machine as a failed
 * leader.
 *
 * <p>Threads: any; replies are delivered on the executor thread.
 */
final class VoterClient implements Voters, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VoterClient.class);
  private static final int REQUESTS_MAX = 64;
  private static final long HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);
  private static final long MAJORITY_VALID_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Callback for a voter's reply, or for the failure to get one. */
  interface ReplyCallback {
    /** Exactly one of the arguments is null. */
    void answered(@Nullable List<String> tokens, @Nullable IOException failure);
  }

  private enum Pace {
    HEDGED,
    ONE_AT_A_TIME
  }

  private record Request(List<String> tokens, Pace pace, ReplyCallback then) {}

  /** A reply, or a failure if {@code tokens} is null. */
  private record Result(Lane from, @Nullable List<String> tokens, String failure) {}

  private final PluginContext server;
  private final Environment environment;
  private final VoterCheck check;
  private final List<Lane> lanes;
  private final BlockingQueue<Request> requests = new ArrayBlockingQueue<>(REQUESTS_MAX);
  private final Thread thread;

  // Accessed only by the request thread.
  private int preferred;
  private String lastFailure = "";

  private volatile String localHost = "";

  VoterClient(PluginContext server, VoterCheck check) {
    this.server = server;
    this.check = check;
    environment = server.machine().environment();
    lanes = server.config().consensus.voters.value().stream().map(Lane::new).toList();
    thread = environment.newThread("to-voters", this::run);
    thread.start();
  }

  /** The local address of the connections to the voters; empty before the first one. */
  String localHost() {
    return localHost;
  }

  @Override
  public void poll(String group, Consumer<@Nullable Answer> then) {
    submit(new Request(List.of("VOTER", "ASK", group), Pace.HEDGED, answer(then)));
  }

  @Override
  public void propose(Proposal proposal, Consumer<@Nullable Answer> then) {
    List<String> tokens = new ArrayList<>(List.of("VOTER", "PUT"));
    tokens.addAll(proposal.tokens());
    submit(new Request(tokens, Pace.HEDGED, answer(then)));
  }

  private static ReplyCallback answer(Consumer<@Nullable Answer> then) {
    return (tokens, _) -> then.accept(tokens == null ? null : Answer.of(tokens));
  }

  /**
   * Sends a request to one voter at a time, and tries the next voter only after a failure. Fails at
   * once if the request queue is full.
   */
  void ask(List<String> tokens, ReplyCallback then) {
    submit(new Request(tokens, Pace.ONE_AT_A_TIME, then));
  }

  private void submit(Request request) {
    if (!requests.offer(request)) {
      ReplyCallback then = request.then();
      server
          .executor()
          .execute(() ->
              then.answered(null, new IOException("too many requests to the voters are pending")));
    }
  }

  private void run() {
    try {
      while (true) {
        Request request = requests.take();
        List<String> answer = null;
        IOException failure = null;
        try {
          answer = answered(request);
        } catch (IOException e) {
          failure = e;
        }
        List<String> reply = answer;
        IOException why = failure;
        server.executor().execute(() -> request.then().answered(reply, why));
      }
    } catch (InterruptedException e) {
      lanes.forEach(Lane::close);
    }
  }

  private List<String> answered(Request request) throws IOException, InterruptedException {
    BlockingQueue<Result> results = new ArrayBlockingQueue<>(lanes.size());
    String failure = "no voter has replied to the last request yet";
    int tried = 0;
    int pending = 0;
    while (tried < lanes.size() || pending > 0) {
      if (tried < lanes.size()) {
        Lane lane = lanes.get((preferred + tried) % lanes.size());
        tried++;
        if (!lane.start(request.tokens(), results)) {
          continue;
        }
        pending++;
      }
      Result result =
          tried < lanes.size() && request.pace() == Pace.HEDGED
              ? environment.poll(results, HEDGE_NANOS)
              : results.take();
      if (result != null) {
        List<String> tokens = result.tokens();
        if (tokens != null) {
          preferred = lanes.indexOf(result.from());
          lastFailure = "";
          return tokens;
        }
        pending--;
        failure = result.failure();
      }
    }
    // The callers of ask() report their own failures.
    if (request.pace() == Pace.HEDGED && !failure.equals(lastFailure)) {
      lastFailure = failure;
      LOG.warn("No voter is reachable: {}", failure);
    }
    throw new IOException(failure);
  }

  /** The connection to one voter, and the thread that waits for its replies. */
  private final class Lane {
    private final ReplicaOf voter;
    private final AtomicBoolean isBusy = new AtomicBoolean();
    private final ExecutorService worker = environment.newWorker("to-voter");
    private @Nullable VoterConnection open;
    private VoterCheck.Basis basis = VoterCheck.Basis.MAJORITY;
    private long verifiedNanos;

    Lane(ReplicaOf voter) {
      this.voter = voter;
    }

    /** Sends a request to this voter. Returns false if the previous request is still pending. */
    boolean start(List<String> tokens, BlockingQueue<Result> results) {
      if (!isBusy.compareAndSet(false, true)) {
        return false;
      }
      worker.execute(() -> {
        Result result = exchange(tokens);
        isBusy.set(false);
        results.add(result);
      });
      return true;
    }

    private Result exchange(List<String> tokens) {
      try {
        return new Result(this, verifiedConnection().ask(tokens), "");
      } catch (IOException | InterruptedException | RuntimeException e) {
        disconnect();
        return new Result(this, null, "voter " + voter.text() + ": " + e.getMessage());
      }
    }

    private VoterConnection verifiedConnection() throws IOException, InterruptedException {
      // If the voter is trusted only because a majority of the voters vouched for it, repeat the
      // check every few seconds. Reconnecting resolves the voter's host name and verifies the voter
      // again.
      if (basis == VoterCheck.Basis.MAJORITY
          && environment.nanoTime() - verifiedNanos > MAJORITY_VALID_NANOS) {
        disconnect();
      }
      VoterConnection to = open;
      if (to == null) {
        to = VoterConnection.to(voter, server);
        open = to;
        basis = check.verify(voter, to);
        verifiedNanos = environment.nanoTime();
        localHost = to.localHost();
      }
      return to;
    }

    private void disconnect() {
      VoterConnection current = open;
      open = null;
      if (current != null) {
        try {
          current.close();
        } catch (IOException e) {
          LOG.debug("Error closing a connection to a voter: {}", e.toString());
        }
      }
    }

    void close() {
      worker.execute(this::disconnect);
      worker.shutdown();
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
