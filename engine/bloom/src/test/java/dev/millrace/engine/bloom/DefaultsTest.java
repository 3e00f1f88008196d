package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a replica creates the same filter as its master, whatever their defaults. */
@Tag("server")
class DefaultsTest {
  @Test
  void l5_aMasterShouldPropagateEveryParameter() {
    try (InProcessServer master = InProcessServer.start("--redis-version", "8.8");
        InProcessServer replica =
            InProcessServer.start("--bf-initial-size", "7", "--cf-max-expansions", "1")) {
      replica.follow(master.port());
      Followers.awaitLink(replica);
      RespClient client = master.client();
      client.call(
          "CONFIG",
          "SET",
          "bf-error-rate",
          "0.1",
          "bf-expansion-factor",
          "5",
          "cf-bucket-size",
          "3");
      for (String command :
          List.of(
              "BF.ADD a x",
              "CF.ADD b x",
              "BF.RESERVE c 0.5 9 NONSCALING",
              "BF.INSERT d EXPANSION 0 ITEMS x")) {
        client.call((Object[]) command.split(" ", -1));
      }
      assertThat(client.text("BF.DEBUG", "a")).contains("ratio:0.05");
      assertThat(client.text("CF.DEBUG", "b")).contains("bktsize:3");
      assertThat(client.text("BF.DEBUG", "c")).contains("ratio:0.25");
      Followers.awaitOffset(master, replica);
      assertThat(replica.digest()).isEqualTo(master.digest());
    }
  }

  @Test
  void anImportedAofShouldBeReadWithTheDirectives(@TempDir Path directory) throws IOException {
    Files.write(
        directory.resolve("appendonly.aof"),
        CommandRunner.encode("BF.INSERT", "f", "ERROR", "0.5", "ITEMS", "x"));
    try (InProcessServer server = InProcessServer.start(directory, "--bf-initial-size", "7")) {
      assertThat(server.client().text("BF.DEBUG", "f")).contains("capacity:7 size:1 ratio:0.125");
    }
  }

  @Test
  void l5_theHighErrorRateOfAStockMasterShouldBeLoweredInEveryReplay() {
    try (RealRedis master =
            RealRedis.start("--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0");
        InProcessServer replica = InProcessServer.start()) {
      replica.follow(master.port());
      Followers.awaitLink(replica);
      master.client().call("DEBUG", "REPLICATE", "BF.RESERVE", "f", "0.5", "9", "EXPANSION", "0");
      Followers.awaitOffset(master, replica);
      replica.stop();
      replica.restart();
      assertThat(replica.client().text("BF.DEBUG", "f")).contains("ratio:0.25");
    }
  }

  @Test
  void l5_theStreamOfAnEarlierReleaseShouldKeepItsErrorRate() {
    try (Store replica = new Store()) {
      replica.runner.client().masterOrInternal(true);
      assertThat(replica.run("BF.RESERVE f 0.5 9 NONSCALING;BF.DEBUG f")).endsWith("ratio:0.5");
    }
  }
}
