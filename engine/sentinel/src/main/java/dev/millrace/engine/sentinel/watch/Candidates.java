package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The answer to SENTINEL CANDIDATES: every replica of a master, also one that is not announced, and
 * whether it could be promoted.
 */
final class Candidates {
  private final Description description;
  private final ReplicaChoice choice;

  Candidates(Clock clock, Names names) {
    description = new Description(clock, names);
    choice = new ReplicaChoice(clock);
  }

  Reply of(Master master) {
    return new Reply.Items(master.replicas.stream().map(this::describe).toList());
  }

  private Reply describe(Replica replica) {
    Map<String, Reply> fields = new LinkedHashMap<>(((Reply.Fields) description.of(replica)).all());
    fields.put("promotable", new Reply.Text(choice.isPromotable(replica) ? "1" : "0"));
    fields.put("obstacle", new Reply.Text(Objects.toString(choice.obstacle(replica), "")));
    return new Reply.Fields(fields);
  }
}
