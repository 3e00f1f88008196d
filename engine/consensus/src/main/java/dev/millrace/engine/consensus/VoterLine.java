package dev.millrace.engine.consensus;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.member.Voters;
import dev.millrace.engine.part.PartContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The voters by their network: a thread asks one of them, and another when that does not answer.
 *
 * <p>Owned by: the thread that asks, which is told the answers.
 */
final class VoterLine implements Voters, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VoterLine.class);
  private static final int QUESTIONS_MAX = 64;

  /** Told what a voter answered, or why none did. */
  interface Told {
    /** One of both is null. */
    void answered(@Nullable List<String> words, @Nullable IOException failure);
  }

  private record Question(List<String> words, Told then) {}

  private final PartContext server;
  private final List<ReplicaOf> voters;
  private final BlockingQueue<Question> questions = new ArrayBlockingQueue<>(QUESTIONS_MAX);
  private final Thread thread;

  // The thread's own.
  private @Nullable VoterConnection open;
  private int next;
  private String lastFailure = "";

  private volatile String localHost = "";

  VoterLine(PartContext server) {
    this.server = server;
    this.voters = server.config().consensus.voters.value();
    thread = Thread.ofPlatform().daemon().name("to-voters").start(this::run);
  }

  /** The address by which this machine reaches the voters; empty before it did. */
  String localHost() {
    return localHost;
  }

  @Override
  public void look(String group, Consumer<@Nullable Answer> then) {
    ask(List.of("VOTER", "ASK", group), answer(then));
  }

  @Override
  public void propose(Proposal proposal, Consumer<@Nullable Answer> then) {
    List<String> words = new ArrayList<>(List.of("VOTER", "PUT"));
    words.addAll(proposal.words());
    ask(words, answer(then));
  }

  private static Told answer(Consumer<@Nullable Answer> then) {
    return (words, _) -> then.accept(words == null ? null : Answer.of(words));
  }

  /** Asks anything; refuses at once when too many questions wait. */
  void ask(List<String> words, Told then) {
    if (!questions.offer(new Question(words, then))) {
      server
          .executor()
          .execute(() ->
              then.answered(null, new IOException("too many requests to the voters are pending")));
    }
  }

  private void run() {
    try {
      while (true) {
        Question question = questions.take();
        List<String> answer = null;
        IOException failure = null;
        try {
          answer = answered(question.words());
        } catch (IOException e) {
          failure = e;
        }
        List<String> told = answer;
        IOException why = failure;
        server.executor().execute(() -> question.then().answered(told, why));
      }
    } catch (InterruptedException e) {
      disconnect();
    }
  }

  private List<String> answered(List<String> words) throws IOException {
    IOException last = new IOException("no voter is configured");
    for (int tries = 0; tries < voters.size(); tries++) {
      ReplicaOf voter = voters.get(next % voters.size());
      try {
        VoterConnection to = open;
        if (to == null) {
          to = VoterConnection.to(voter, server);
          open = to;
          localHost = to.localHost();
        }
        List<String> answer = to.ask(words);
        lastFailure = "";
        return answer;
      } catch (IOException e) {
        last = new IOException("voter " + voter.text() + ": " + e.getMessage(), e);
        disconnect();
        next++;
      }
    }
    String failure = String.valueOf(last.getMessage());
    if (!failure.equals(lastFailure)) {
      lastFailure = failure;
      LOG.warn("No voter is reachable: {}", failure);
    }
    throw last;
  }

  private void disconnect() {
    VoterConnection present = open;
    open = null;
    if (present != null) {
      try {
        present.close();
      } catch (IOException e) {
        LOG.debug("Error closing a connection to a voter: {}", e.toString());
      }
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
