package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles IS-MASTER-DOWN-BY-ADDR, by which other Sentinels query a master's state and request
 * votes.
 */
final class DownQuery {
  private final Names names;
  private final Roster roster;
  private final Tilt tilt;
  private final Votes votes;
  private final StateFileWriter stateFile;

  DownQuery(Names names, Roster roster, Tilt tilt, Votes votes, StateFileWriter stateFile) {
    this.names = names;
    this.roster = roster;
    this.tilt = tilt;
    this.votes = votes;
    this.stateFile = stateFile;
  }

  /**
   * Replies with the master's state and this Sentinel's vote, after saving any vote to disk.
   *
   * @param args the master's host and port, the epoch, and the candidate's run ID or {@code *}
   */
  void answer(List<String> args, Consumer<Reply> onReply) {
    String host = args.get(0);
    long port = number(args.get(1));
    number(args.get(2));
    long epoch = Numbers.epoch(args.get(2));
    String candidate = args.get(3);
    names.whenResolved(
        List.of(host),
        () -> {
          Master master = master(host, port);
          boolean isDown = master != null && master.isDown && !tilt.isOn();
          if (master == null || candidate.equals("*")) {
            onReply.accept(answer(isDown, Vote.NONE));
          } else {
            votes.cast(master, epoch, candidate);
            Vote vote = master.vote;
            stateFile.save(
                master.voteChange,
                failure -> onReply.accept(answer(isDown, failure == null ? vote : Vote.NONE)));
          }
        });
  }

  private static long number(String text) {
    Long number = Numbers.parseStrict(text);
    if (number == null) {
      throw new Refusal("value is not an integer or out of range");
    }
    return number;
  }

  private @Nullable Master master(String host, long port) {
    Address address = names.find(host, Math.clamp(port, -1, Integer.MAX_VALUE));
    return address == null ? null : roster.masterAt(address);
  }

  private static Reply answer(boolean isDown, Vote vote) {
    String leader = vote.leader().isEmpty() ? "*" : vote.leader();
    return new Reply.Items(
        List.of(
            new Reply.Number(isDown ? 1 : 0),
            new Reply.Text(leader),
            new Reply.Number(vote.epoch())));
  }
}
