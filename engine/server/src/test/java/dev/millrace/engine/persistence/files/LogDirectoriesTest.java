package dev.millrace.engine.persistence.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests several servers that use the same {@code dir}. As in Redis, servers may share a directory.
 * However, only one of them may own the AOF in that directory.
 */
@Timeout(60)
@Tag("server")
class LogDirectoriesTest {
  private static final String[] NO_AOF = {
    "--appendonly", "no", "--save", "", "--aof-retention-size", "1gb"
  };

  @TempDir Path directory;

  private String inUse(InProcessServer owner) {
    return directory.resolve("appendonlydir")
        + " is in use by process "
        + ProcessHandle.current().pid()
        + ", port "
        + owner.port();
  }

  @Test
  void startupShouldFailIfAnotherServerOwnsTheAof() throws IOException {
    try (InProcessServer owner = InProcessServer.start(directory)) {
      owner.client().text("SET", "k", "v");
      byte[] before = manifest();

      assertThatThrownBy(() -> InProcessServer.prepare(directory, 1, () -> {}))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith(inUse(owner));
      assertThat(manifest()).isEqualTo(before);
      assertThat(owner.client().text("SET", "k", "w")).isEqualTo("OK");
    }
    assertThat(directory.resolve("appendonlydir.lock")).doesNotExist();
    try (InProcessServer next = InProcessServer.start(directory)) {
      assertThat(next.client().text("GET", "k")).isEqualTo("w");
    }
  }

  private byte[] manifest() throws IOException {
    return Files.readAllBytes(directory.resolve("appendonlydir/appendonly.aof.manifest"));
  }

  @Test
  void aofCommandsShouldFailIfAnotherServerOwnsTheAof() {
    try (InProcessServer owner = InProcessServer.start(directory);
        InProcessServer other = InProcessServer.start(directory, NO_AOF)) {
      owner.client().text("SET", "k", "v");
      RespClient client = other.client();

      assertThat(client.wire("CONFIG", "SET", "appendonly", "yes")).contains(inUse(owner));
      assertThat(client.text("CONFIG", "GET", "appendonly")).contains("no");
      assertThat(client.wire("DEBUG", "LOADAOF")).contains(inUse(owner));
      client.text("BGREWRITEAOF");
      await()
          .until(() ->
              other.infoField("persistence", "aof_last_bgrewrite_status").equals("err")
                  && other.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      assertThat(owner.client().text("BGREWRITEAOF")).startsWith("Background");
      await().until(() -> owner.infoNumber("persistence", "aof_rewrites") == 1);
    }
    try (InProcessServer next = InProcessServer.start(directory)) {
      assertThat(next.client().text("GET", "k")).isEqualTo("v");
    }
  }

  @Test
  void serversWithoutAnAofShouldShareADirectoryEvenWithReplicas() {
    String[] otherFile = {
      "--appendonly", "no", "--save", "", "--aof-retention-size", "1gb", "--dbfilename", "other.rdb"
    };
    try (InProcessServer one = InProcessServer.start(directory, NO_AOF);
        InProcessServer other = InProcessServer.start(directory, otherFile);
        RawReplica ofOne = RawReplica.psync(one.port());
        RawReplica ofOther = RawReplica.psync(other.port())) {
      one.client().text("SET", "k", "one");
      other.client().text("SET", "k", "other");
      await().until(() -> text(ofOne).contains("one") && text(ofOther).contains("other"));
      assertThat(directory.resolve("appendonlydir-replicas")).isDirectory();
      assertThat(directory.resolve("appendonlydir-replicas-2")).isDirectory();

      InProcessServer.start(directory, NO_AOF).close();
      assertThat(directory.resolve("appendonlydir-replicas")).isDirectory();
      assertThat(one.client().text("SAVE")).isEqualTo("OK");
      assertThat(other.client().text("SAVE")).isEqualTo("OK");
    }
    try (InProcessServer one = InProcessServer.start(directory, NO_AOF);
        InProcessServer other = InProcessServer.start(directory, otherFile)) {
      assertThat(one.client().text("GET", "k")).isEqualTo("one");
      assertThat(other.client().text("GET", "k")).isEqualTo("other");
      assertThat(directory.toFile().list()).containsExactlyInAnyOrder("dump.rdb", "other.rdb");
    }
  }

  private static String text(RawReplica replica) {
    return new String(replica.stream(), StandardCharsets.ISO_8859_1);
  }
}
