package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Browser;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the status page in a real browser. This command regenerates the screenshots in the manual:
 *
 * <pre>
 * config/run-test PageTest -Plong -Dmillrace.pictures=$PWD/docs/pictures
 * </pre>
 */
@Timeout(300)
@Tag("server")
@Tag("long")
class PageTest {
  private static final int KEYS = 3000;

  @TempDir Path profile;

  @Test
  void shouldRenderReplicationStatusInBothThemes() throws Exception {
    int http = ServerProcess.freePort();
    try (ProcessPeer master =
            LiveServer.startLean(
                "--http-port", Integer.toString(http), "--aof-segment-size", "1mb");
        ProcessPeer replica = LiveServer.startLean()) {
      addAbsentReplica(master, "10.0.0.7");
      replica.client().text("REPLICAOF", "127.0.0.1", master.port());
      await().until(() -> replica.client().text("INFO", "replication").contains("link_status:up"));
      for (int i = 0; i < KEYS; i++) {
        master.client().text("SET", "key:" + i, "v".repeat(1000));
        // Spread the writes over several chart samples.
        Thread.sleep(Duration.ofMillis(3));
      }
      String address = "http://127.0.0.1:" + http + "/";

      assertThat(browse("--dump-dom", address))
          .contains("master, port " + master.port(), "<circle", "127.0.0.1:" + replica.port())
          .contains("\"replica\">127.0.0.1:" + replica.port() + "<", "\"catches up in\">caught up<")
          .contains(">10.0.0.7:6379</td>", ">can resume</td>", ">aof-retention-size</td>")
          .contains("<td class=\"number\" data-heading=\"calls\">3,000</td>", " min ago")
          .contains(">Bytes per minute, in your time zone<", ">10.0.0.7:6379 missed 3.")
          .doesNotContain(">no replica is online<", ">no fsyncs<", ">no samples yet<")
          .contains("<dt>keys</dt><dd>3,000</dd>")
          .containsSubsequence(
              "id=\"verdict\"", "10.0.0.7:6379 has been away", ">Replicas<", ">Activity<");
      takeScreenshotsUnderLoad(master, address);

      addAbsentReplica(master, "<i>host</i>");
      assertThat(browse("--dump-dom", address))
          .contains(">&lt;i&gt;host&lt;/i&gt;:6379</td>")
          .doesNotContain("<i>");
    }
  }

  @Test
  void theHeadingOfAStaleReplicaShouldSaySo() {
    int http = ServerProcess.freePort();
    try (ProcessPeer master = LiveServer.startLean();
        ProcessPeer replica =
            LiveServer.startLean("--http-port", "" + http, "--replica-max-staleness", "3")) {
      replica.client().text("REPLICAOF", "127.0.0.1", master.port());
      await().until(() -> replica.client().text("INFO").contains("link_status:up"));
      master.client().text("CONFIG", "SET", "requirepass", "unknown to the replica");
      master.client().text("CLIENT", "KILL", "USER", "default");
      await().until(() -> replica.infoNumber("replication", "master_data_stale") == 1);

      assertThat(browse("--dump-dom", "http://127.0.0.1:" + http + "/"))
          .contains(">stale replica of 127.0.0.1:", "id=\"verdict\" class=\"fault\"")
          .contains("has no link to its master", "Check the master, the network and masterauth");
    }
  }

  @Test
  void aReplicaThatFallsBehindShouldTurnTheVerdictAndItsRowRed() {
    int http = ServerProcess.freePort();
    String address = "http://127.0.0.1:" + http + "/";
    try (ProcessPeer master =
            LiveServer.startLean("--http-port", "" + http, "--replica-max-staleness", "1");
        RespClient standby = RespClient.connect(master.port())) {
      assertThat(browse("--dump-dom", address)).contains("class=\"well\"", ">All is well<");

      master.client().text("SET", "received", "v");
      standby.text("REPLCONF", "ip-address", "10.0.0.7", "listening-port", 6379);
      standby.text("PSYNC", master.infoField("replication", "master_replid"), master.offset() + 1);
      standby.send("REPLCONF", "ACK", master.offset());
      master.client().text("SET", "missed", "v".repeat(2_000_000));
      await()
          .until(() -> !master.infoField("replication", "slave0").matches(".*lag_seconds=[01],.*"));

      assertThat(browse("--dump-dom", address))
          .containsSubsequence(
              "class=\"fault\"",
              "The replica 10.0.0.7:6379 is 2 MB and ",
              "give it a faster link",
              "<tr class=\"bad\">",
              ">stale</td>");
    }
  }

  @Test
  void shouldShowKeyPrefixesOnlyWhenEnabled() {
    int http = ServerProcess.freePort();
    try (ProcessPeer server =
        LiveServer.startLean("--http-port", "" + http, "--appendonly", "yes")) {
      server.client().text("SET", "earlier:1", "v");
      long from = Instant.now().getEpochSecond() + 2;
      await().until(() -> Instant.now().getEpochSecond() > from);
      server.client().text("MSET", "<i>cart:1", "v", "<i>cart:2", "v");
      String address = "http://127.0.0.1:" + http + "/#" + from + "-" + (from + 600);

      assertThat(browse("--dump-dom", address))
          .contains(">60 min ago<", ">Set http-key-names")
          .doesNotContain("cart:");
      server.client().text("CONFIG", "SET", "http-key-names", "yes");
      assertThat(browse("--dump-dom", address))
          .contains(">&lt;i&gt;cart:*</td><td class=\"number\" data-heading=\"writes\">2<")
          .doesNotContain("<i>", "earlier:");
    }
  }

  private void takeScreenshotsUnderLoad(ProcessPeer master, String address) throws Exception {
    Process load =
        new ProcessBuilder(
                Program.require("redis-benchmark").toString(),
                "-h",
                "127.0.0.1",
                "-p",
                Integer.toString(master.port()),
                "-t",
                "set,get",
                "-c",
                "4",
                "-r",
                "100000",
                "-d",
                "100",
                "-n",
                "20000",
                "-l")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      // Run the load long enough to fill the charts.
      Thread.sleep(Duration.ofSeconds(20));
      for (String theme : List.of("light", "dark")) {
        Path picture = pictures().resolve("page-" + theme + ".png");
        Files.deleteIfExists(picture);
        browse(
            "--blink-settings=preferredColorScheme=" + (theme.equals("dark") ? 0 : 1),
            "--screenshot=" + picture,
            address);
        assertThat(picture).isNotEmptyFile();
      }
    } finally {
      load.destroyForcibly().waitFor();
    }
  }

  /**
   * Makes the master list a disconnected replica at this IP address, by sending PSYNC and then
   * disconnecting.
   */
  private static void addAbsentReplica(ProcessPeer master, String ip) {
    try (RespClient replica = RespClient.connect(master.port())) {
      replica.text("REPLCONF", "ip-address", ip, "listening-port", 6379);
      replica.text("PSYNC", master.infoField("replication", "master_replid"), master.offset() + 1);
    }
    await().until(() -> master.client().text("INFO").contains("ip=" + ip + ",port=6379,state=res"));
  }

  private static Path pictures() {
    return Path.of(System.getProperty("millrace.pictures", "target")).toAbsolutePath();
  }

  private String browse(String... arguments) {
    return Browser.run(profile, arguments);
  }
}
