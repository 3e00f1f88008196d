package dev.millrace.engine.consensus;

import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Roster;
import dev.millrace.engine.consensus.member.Member;
import dev.millrace.engine.consensus.member.Takeover;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * MILLRACE CONSENSUS: shows the group, and changes the voters or the leader.
 *
 * <p>Runs on: executor thread.
 */
final class ConsensusCommand implements CommandHandler {
  private static final int FIELDS = 8;
  private static final String NO_QUORUM = "TRYAGAIN No quorum of voters is reachable";
  private static final CommandError LOADING =
      new CommandError("LOADING This node is loading its consensus group membership.");
  private static final CommandError UNKNOWN =
      new CommandError("ERR syntax error. Try MILLRACE HELP.");

  private final Supplier<ConsensusNode> node;
  private final Supplier<Clients> clients;

  ConsensusCommand(Supplier<ConsensusNode> node, Supplier<Clients> clients) {
    this.node = node;
    this.clients = clients;
  }

  @Override
  public void run(Call call) {
    Member member = node.get().member();
    if (member == null) {
      throw LOADING;
    }
    String keyword = keyword(call, 2);
    if (keyword.isEmpty()) {
      show(call.reply(), member);
    } else if (keyword.equals("TAKEOVER")) {
      takeOver(call, member);
    } else if (keyword.equals("VOTERS")) {
      voters(call);
    } else if (keyword.equals("CHANGES") && call.argc() == 3) {
      node.get().changes().write(call.reply());
    } else if (keyword.equals("FORGET") && call.argc() == 4) {
      forget(call, member);
    } else {
      throw UNKNOWN;
    }
  }

  private void takeOver(Call call, Member member) {
    boolean isForced = call.argc() == 4 && keyword(call, 3).equals("FORCE");
    if (!isForced && call.argc() != 3) {
      throw UNKNOWN;
    }
    Waiting waiting = Waiting.begin(clients.get(), call);
    member.takeOver(
        isForced ? Takeover.Mode.FORCE : Takeover.Mode.SAFE,
        outcome ->
            node.get()
                .betweenRounds(() ->
                    waiting.end(client -> {
                      if (outcome.leads()) {
                        client.reply().simple(outcome.text());
                      } else {
                        client.reply().error(outcome.text());
                      }
                    })));
  }

  private void forget(Call call, Member member) {
    Group group = member.group();
    if (group == null) {
      throw new CommandError(NO_QUORUM);
    }
    String address = call.text(3);
    Roster.Seat seat =
        group.roster().seats().stream()
            .filter(each -> each.address().equals(address))
            .findFirst()
            .orElseThrow(
                () -> new CommandError("ERR No such node; INFO consensus lists their addresses"));
    if (member.availability().nodes().stream()
        .anyMatch(each -> each.address().equals(address) && each.isConnected())) {
      throw new CommandError("ERR That node is connected; stop it first");
    }
    Waiting waiting = Waiting.begin(clients.get(), call);
    member.report(
        Roster.Event.FORGOTTEN,
        seat.node(),
        answer ->
            waiting.end(client -> {
              if (answer != null && answer.granted()) {
                client.reply().ok();
              } else {
                client
                    .reply()
                    .error(answer == null ? NO_QUORUM : "ERR That node is in sync; stop it first");
              }
            }));
  }

  private static String keyword(Call call, int at) {
    return call.argc() > at ? call.text(at).toUpperCase(Locale.ROOT) : "";
  }

  private void voters(Call call) {
    String change = keyword(call, 3);
    boolean isChange = List.of("ADD", "REMOVE").contains(change) && call.argc() == 5;
    if (!isChange && call.argc() != 3) {
      throw UNKNOWN;
    }
    List<String> request =
        isChange ? List.of("VOTER", change, call.text(4)) : List.of("VOTER", "STATUS");
    Waiting waiting = Waiting.begin(clients.get(), call);
    node.get()
        .voters()
        .ask(
            request,
            (response, failure) ->
                waiting.end(client -> {
                  if (response == null) {
                    client
                        .reply()
                        .error("TRYAGAIN " + (failure == null ? "" : failure.getMessage()));
                  } else if (isChange && response.getFirst().startsWith("-")) {
                    client.reply().error(response.getFirst().substring(1));
                  } else if (isChange) {
                    client.reply().ok();
                  } else {
                    client.reply().array(response.size());
                    response.forEach(client.reply()::bulk);
                  }
                }));
  }

  private void show(ReplyWriter reply, Member member) {
    @Nullable Group group = member.group();
    reply.map(FIELDS);
    text(reply, "node", node.get().nodeName());
    text(reply, "state", member.state().name().toLowerCase(Locale.ROOT));
    reply.bulk("epoch");
    reply.integer(group == null ? 0 : group.epoch());
    text(reply, "leader", group == null ? "" : group.leader().address());
    text(reply, "leader-node", group == null ? "" : group.leader().node());
    reply.bulk("members");
    reply.array(group == null ? 0 : group.members().size());
    if (group != null) {
      group.members().values().forEach(reply::bulk);
    }
    reply.bulk("copies");
    reply.integer(member.replicas());
    reply.bulk("agreed-offset");
    reply.integer(member.committed());
  }

  private static void text(ReplyWriter reply, String field, String value) {
    reply.bulk(field);
    reply.bulk(value);
  }
}
