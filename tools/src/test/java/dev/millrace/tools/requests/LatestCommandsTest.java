package dev.millrace.tools.requests;

import static dev.millrace.tools.requests.RequestDraw.words;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.tools.requests.LatestCommandsModel.Expected;
import dev.millrace.tools.requests.Step.Context;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the commands of releases that cannot be installed against {@link LatestCommandsModel}. */
@Tag("server")
class LatestCommandsTest {
  private static final long SEED = Long.getLong("millrace.seed", 1);
  private static final int STEPS = 800;

  private final LatestCommandsModel model = new LatestCommandsModel(SEED);
  private final RequestDraw draw = new RequestDraw(new SplittableRandom(-SEED));

  /** What a stock master with these commands would have propagated. */
  private final ByteArrayOutputStream verbatim = new ByteArrayOutputStream();

  @Test
  void everyContextAStockReplicaAndAReplicaOfAStockMasterShouldAgreeWithTheModel()
      throws IOException {
    try (InProcessServer master =
            InProcessServer.start(
                "--redis-version",
                "8.8",
                "--notify-keyspace-events",
                "EA",
                "--repl-diskless-sync-delay",
                "0");
        RealRedis stock = RealRedis.start("--enable-debug-command", "yes")) {
      stock.client().text("SAVE");
      byte[] emptyRdb = Files.readAllBytes(stock.directory().resolve("dump.rdb"));
      stock.follow(master.port());
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> stock.infoField("replication", "master_link_status").equals("up"));
      play(master, stock);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(stock.infoNumber("stats", "unexpected_error_replies")).isZero();
      for (String version : words("7.0 8.8")) {
        assertThat(digestAfterVerbatimStream(version, emptyRdb)).isEqualTo(master.digest());
      }
    }
  }

  private void play(InProcessServer master, Peer stock) {
    RespClient client = master.client();
    try (CommandRunner declared = new CommandRunner(RedisVersion.DEFAULT, 1);
        RespClient subscriber = master.connect()) {
      String session = client.text("MILLRACE", "SESSION");
      client.text("FUNCTION", "LOAD", Step.LIBRARY);
      subscriber.text("PSUBSCRIBE", "__keyevent@*");
      write(client, "SELECT 0");
      for (int key = 0; key < LatestCommandsModel.KEYS; key++) {
        write(client, "XGROUP CREATE x" + key + " g 0 MKSTREAM");
        write(client, "XGROUP CREATECONSUMER x" + key + " g c");
      }
      for (int i = 0; i < STEPS; i++) {
        if (i % 20 == 0) {
          write(client, "SELECT 0");
          requireAgreement(master, stock);
          model.refill().forEach(line -> write(client, line));
          events(client, subscriber);
        }
        int database = draw.oneIn(8) ? 1 : 0;
        write(client, "SELECT " + database);
        Expected expected = model.next(database);
        List<String> request = words(expected.request());
        Command command = requireNonNull(declared.table().find(request.getFirst()));
        Step step = new Step(command, request, contextFor(command));

        assertThat(reply(client, step, session))
            .as("%s", step)
            .isEqualTo(expected.reply().toString());
        assertThat(events(client, subscriber)).as("%s", step).isEqualTo(expected.events());
        if (!expected.events().isEmpty()) {
          String line = expected.request().replaceFirst("^B(.*) 0.001", "$1");
          (draw.oneIn(2) ? List.of(line) : List.of("MULTI", line, "EXEC")).forEach(this::record);
        }
      }
      write(client, "SELECT 0");
      requireAgreement(master, stock);
    }
  }

  private Context contextFor(Command command) {
    Context context = draw.any(List.of(Context.values()));
    boolean allowsOnce = command.isWrite() && !command.has(CommandFlag.BLOCKING);
    return context == Context.ONCE && !allowsOnce ? Context.CLIENT : context;
  }

  private static String reply(RespClient client, Step step, String session) {
    List<String> replies =
        step.requests(session, 1).stream()
            .map(each -> RespClient.render(client.call(each.toArray())))
            .toList();
    client.text("DEL", "millrace:once:" + session);
    // The record for a retry of ONCE does not keep a long reply.
    String reply = replies.getFirst().length() > 100 ? replies.getFirst() : replies.getLast();
    return step.context() == Context.TRANSACTION ? reply.substring(1, reply.length() - 1) : reply;
  }

  private static List<String> events(RespClient client, RespClient subscriber) {
    client.text("PUBLISH", "__keyevent@end", "end");
    List<String> events = new ArrayList<>();
    while (true) {
      List<?> message = (List<?>) requireNonNull(subscriber.read());
      String key = RespClient.render(message.get(3));
      if (key.equals("end")) {
        return events;
      } else if (!key.startsWith("millrace:")) {
        events.add(RespClient.render(message.get(2)).replaceFirst(".*:", "") + " " + key);
      }
    }
  }

  private void write(RespClient client, String line) {
    client.text(words(line).toArray());
    record(line);
  }

  private void record(String line) {
    verbatim.writeBytes(CommandRunner.encode(words(line).toArray()));
  }

  private static void requireAgreement(Peer master, Peer stock) {
    awaitOffset(stock, master.offset());
    assertThat(stock.digest()).isEqualTo(master.digest());
    assertThat(stock.client().text("XPENDING", "x1", "g"))
        .isEqualTo(master.client().text("XPENDING", "x1", "g"));
  }

  private String digestAfterVerbatimStream(String version, byte[] emptyRdb) {
    try (ScriptedMaster master =
            ScriptedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + "a".repeat(40) + " 0\r\n");
              link.sendDataset(emptyRdb);
              link.send(verbatim.toByteArray());
              link.readUntilClosed();
            });
        InProcessServer replica = InProcessServer.start("--redis-version", version)) {
      replica.follow(master.port());
      awaitOffset(replica, verbatim.size());
      return replica.digest();
    }
  }

  private static void awaitOffset(Peer replica, long offset) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .until(() -> replica.offset() >= offset);
  }
}
