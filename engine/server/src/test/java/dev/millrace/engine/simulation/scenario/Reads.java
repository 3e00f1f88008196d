package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Checks the replies to read commands against the {@link Model}. The model needs the replication
 * offset at which a read ran, so the client sends INFO right before and after each read.
 */
record Reads(Checks checks, Member member, Draw draw) {

  private static final List<String> TEMPLATES =
      List.of(
          "GET witness",
          "GET s:",
          "GET n:",
          "STRLEN s:",
          "LRANGE l: 0 -1",
          "SCARD e:",
          "ZRANGE z: 0 -1",
          "XLEN x:");

  private static final String[] POSITION = {"INFO", "persistence", "replication"};

  void checkOne(RespClient client, long requestNanos) throws IOException {
    List<String> read =
        List.of(draw.of(TEMPLATES).replace(":", ":" + draw.logUniform(1, 8)).split(" ", -1));
    int database = draw.oneIn(2) ? draw.between(1, 2) : 0;
    client.send("SELECT", Integer.toString(database));
    client.send(POSITION);
    client.send(read.toArray(String[]::new));
    client.send(POSITION);
    client.send("SELECT", "0");
    client.read();
    Info before = Info.of(client.read());
    Reply reply = client.read();
    Info after = Info.of(client.read());
    client.read();
    String id = before.text("master_replid");
    String skipReason =
        !before.isSettled()
                || !after.isSettled()
                || member.events.since(requestNanos, Event.UNSETTLED, Event.DOWN)
            ? "a load or a sync"
            : after.datasetOffset() != before.datasetOffset() || !after.is("master_replid", id)
                ? "a write came between"
                : "";
    if (before.offset() == 0) {
      return;
    }
    if (!skipReason.isEmpty()) {
      checks.tally().countSkipped(Check.READ, skipReason);
      return;
    }
    checks
        .model()
        .observe(
            Check.READ,
            member + " replied to " + read + " in database " + database,
            id,
            before.datasetOffset(),
            (expected, _) -> compare(expected.dataset, database, read, reply));
  }

  private String compare(Reference model, int database, List<String> read, Reply reply) {
    model.select(database);
    String expectedReply = model.call(read);
    boolean isEqual = expectedReply.equals(encoded(reply));
    boolean expires = !model.call(List.of("PEXPIRETIME", read.get(1))).startsWith(":-");
    boolean isAbsent = List.of("$-1\r\n", ":0\r\n", "*0\r\n").contains(encoded(reply));
    String skipReason = !isEqual && expires && isAbsent ? "the key may have expired" : "";
    return checks.tally().shouldRun(Check.READ, skipReason) && !isEqual
        ? "otherwise than the model: %.60s instead of %.60s"
            .formatted(encoded(reply), expectedReply)
        : "";
  }

  private static String encoded(Reply reply) {
    return switch (reply) {
      case Reply.Text text -> "$" + text.text().length() + "\r\n" + text.text() + "\r\n";
      case Reply.Number number -> ":" + number.value() + "\r\n";
      case Reply.Failure error -> "-" + error.text() + "\r\n";
      case Reply.Items items ->
          items.all().stream()
              .map(Reads::encoded)
              .collect(Collectors.joining("", "*" + items.all().size() + "\r\n", ""));
      default -> "$-1\r\n";
    };
  }
}
