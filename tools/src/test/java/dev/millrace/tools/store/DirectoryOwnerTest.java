package dev.millrace.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.engine.testing.Program;
import dev.millrace.tools.Millrace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the tools as root, which the namespace provides, on the directories of user 999. */
@Tag("server")
@Tag("long")
@ExtendWith(NetworkNamespace.class)
class DirectoryOwnerTest {
  private static final String AS_IN_A_CONTAINER = "setpriv --bounding-set -dac_read_search ";

  private Path root;
  private LiveServer server;

  @BeforeEach
  void startServer() throws IOException {
    root = NetworkNamespace.newDirectory();
    shell("install -d -o 999 -g 999 -m 750 service; mkdir private; echo secret >private/file");
    server = LiveServer.startIn(root.resolve("service"));
    server.client().text("SET", "key", "good");
  }

  @AfterEach
  void stopServer() {
    server.close();
  }

  @Test
  void aBackupAndARestoreShouldBelongToTheOwnerAlthoughOnlyRootCanReadTheirInput() {
    shell(backup("private/backup") + "; chmod -R go= private");
    shell(backup("service/backup") + " --password-file private/file");
    shell("\"$@\" restore private/backup service/new/data");
    shell(AS_IN_A_CONTAINER + "\"$@\" restore private/backup service/other");

    assertThat(owners("service/backup service/new service/other")).containsOnly("999:999");
    assertThat(owners("private")).containsOnly("0:0");
  }

  @Test
  void aBackupThatRootWroteEarlierShouldContinueAndGoToTheOwner() {
    shell(backup("backup") + "; chown 999:999 backup; touch backup/notes");
    server.client().text("SET", "key", "newer");

    shell(backup("backup"));

    assertThat(shell("find backup ! -user 999").lines()).containsExactly("backup/notes");
  }

  @Test
  void aTruncationShouldLeaveTheOwnersFilesAndFollowNoLinkToRoots() {
    long offset = server.infoNumber("replication", "master_repl_offset");
    server.client().text("SET", "key", "mistake");
    server.shutdown();
    shell("chown -R 999:999 service; echo secret >private/hard");
    shell(
        "ln private/hard service/appendonlydir/hard; ln -s ../../private service/appendonlydir/soft");
    shell("ln -s ../private/file service/appendonlydir.lock");

    shell("\"$@\" aof truncate service " + offset);
    // With a link and without that capability, it fails if the owner cannot reach the directory.
    shell(AS_IN_A_CONTAINER + "\"$@\" aof truncate service " + offset + " || true");
    shell("\"$@\" aof verify service");

    assertThat(shell("cat private/*").lines()).containsExactly("secret", "secret");
    assertThat(owners("private")).containsOnly("0:0");
    assertThat(owners("service ! -type l ! -name hard")).containsOnly("999:999");
  }

  @Test
  void aDestinationThatTheOwnerHasLinkedToRootsDirectoryShouldNotBeWritten() {
    shell("ln -s ../private service/backup; chown -h 999:999 service/backup");

    assertThat(shell("! " + backup("service/backup"))).containsIgnoringCase("permission denied");
    assertThat(shell("ls private").lines()).containsExactly("file");
  }

  private String backup(String directory) {
    return "\"$@\" backup 127.0.0.1:" + server.port() + " " + directory + " --once";
  }

  private List<String> owners(String selection) {
    return shell("find " + selection + " -printf '%U:%G\\n'").lines().toList();
  }

  /** Runs a script in which {@code "$@"} is the command line. */
  private String shell(String script) {
    List<String> command = new ArrayList<>(List.of("sh", "-ec", script, "sh"));
    command.addAll(NetworkNamespace.java(Millrace.class));
    return Program.run(root, command.toArray(String[]::new)).outputOfSuccess();
  }
}
