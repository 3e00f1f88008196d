package dev.millrace.tools.backup.stock;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BranchWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Data of Redis 8.12 and Valkey 9.2 that Millrace lacks, in files made from its description. */
@Tag("server")
class AbsentTypesTest {
  private static final ReplicationId ID = new ReplicationId("a".repeat(40));
  private static final String TIME = "\0\0\0\0\0\2\0\0";

  /** Each has the key {@code novel}. */
  enum Data {
    BITMAP("roaring bitmap", "\41\5novel\10\3abc", "BITCONVERT novel"),
    SMALL_SET(
        "with expiring members",
        "\42\5novel" + TIME + "\14\14\0\0\0\2\0\201a\2\0\1\377",
        "SPERSIST novel MEMBERS 1 a"),
    LARGE_SET(
        "with expiring members",
        "\43\5novel" + TIME + "\2\1\1a\0\1b",
        "SPEXPIREAT novel 1 MEMBERS 1 a"),
    PATH_HASH(
        "Path Hash", "\27\5novel\2\1p\1\1f\1v\1q\2\1f\1v\1g\1w", "PHSET novel p FIELDS 1 f v"),
    MARK("BLESS mark", "\374" + TIME + "\361\0\5novel\1v", "BLESS SET novel NO-EVICT");

    final String label;
    final String entry;
    final String write;

    Data(String label, String entry, String write) {
      this.label = label;
      this.entry = entry;
      this.write = write;
    }

    byte[] rdb(boolean hasKey) {
      String header =
          this == PATH_HASH
              ? "VALKEY081\372\12valkey-ver\0059.2.0"
              : "REDIS0017\372\11redis-ver\0068.12.0";
      return (header + (hasKey ? entry : "") + "\0\5plain\1v\377" + "\0".repeat(8))
          .getBytes(ISO_8859_1);
    }

    byte[] stream() {
      return RequestWriter.encode(ISO_8859_1, List.of(write.split(" ")));
    }

    ScriptedMaster master(boolean hasKey) {
      return ScriptedMaster.start(link -> {
        link.handshake();
        link.send("+FULLRESYNC " + "a".repeat(40) + " 0\r\n");
        link.sendDataset(rdb(hasKey));
        link.send(stream());
        link.readUntilClosed();
      });
    }
  }

  @TempDir Path root;

  @ParameterizedTest
  @EnumSource
  void toolsShouldNameTheDataOfAFileAndReadOn(Data data) throws IOException {
    Path file = Files.write(root.resolve("dump.rdb"), data.rdb(true));

    CommandLineRun check = CommandLineRun.of("check", file);

    assertThat(check.status()).as("%s", check).isEqualTo(4);
    assertThat(check.out()).contains(data.label, "(1, such as novel)", "keys: string");
    assertThat(CommandLineRun.of("restore", file, "--dry-run").err())
        .contains(data.label, "\"novel\"");
    assertThat(CommandLineRun.of("restore", file, "--dry-run", "--key", "plain").status()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void aBackupShouldReturnTheDataForRedis(Data data) throws IOException {
    Path backup = Files.createDirectory(root.resolve("backup"));
    try (BackupDirectory directory = new BackupDirectory(backup, _ -> {})) {
      directory.begin(ID, 1, 0, out -> out.write(data.rdb(true)));
      try (BranchWriter writer = directory.append(ID)) {
        writer.append(data.stream(), data.stream().length);
        writer.commit(
            List.of(new TimeMark(writer.received(), 1_700_000_000_999L, TimeMark.Origin.MASTER)));
      }
    }

    CommandLineRun run = CommandLineRun.of("restore", backup, root.resolve("new"), "--for-redis");

    assertThat(run.status()).as("%s", run).isZero();
    Path files = root.resolve("new/appendonlydir");
    assertThat(files.resolve("appendonly.aof.1.base.rdb")).hasBinaryContent(data.rdb(true));
    assertThat(files.resolve("appendonly.aof.1.incr.aof")).binaryContent().endsWith(data.stream());
    assertThat(CommandLineRun.of("restore", backup, "--dry-run", "--key", "plain").status())
        .isZero();
    assertThat(CommandLineRun.of("history", backup, "novel").out()).contains(data.write);
    assertThat(CommandLineRun.of("aof", "keys", backup).out()).contains("novel", "plain");
  }

  @ParameterizedTest
  @CsvSource({"BITMAP,yes", "LARGE_SET,yes", "PATH_HASH,no", "MARK,no"})
  void aReplicaShouldStopAndNameWhatItMayNotSkip(Data data, String skips) {
    for (boolean isInBase : List.of(true, false)) {
      try (ScriptedMaster master = data.master(isInBase);
          InProcessServer replica = InProcessServer.start("--skip-unsupported-types", skips)) {
        replica.follow(master.port());

        await()
            .atMost(Duration.ofSeconds(40))
            .untilAsserted(() ->
                assertThat(replica.info("replication").toString())
                    .contains(data.label, "\"novel\""));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"PATH_HASH,keys,1", "MARK,marks,2"})
  void aReplicaShouldCountWhatItSkips(Data data, String kind, long keys) {
    try (ScriptedMaster master = data.master(true);
        InProcessServer replica = InProcessServer.start("--skip-unsupported-types", "yes")) {
      replica.follow(master.port());

      await()
          .atMost(Duration.ofSeconds(40))
          .until(() -> replica.info("persistence").containsKey("skipped_type1"));
      assertThat(replica.infoField("persistence", "skipped_type0"))
          .startsWith("kind=" + kind)
          .endsWith("count=1,examples=novel");
      assertThat(replica.infoField("persistence", "skipped_type1"))
          .startsWith("kind=commands")
          .endsWith("count=1,examples=novel");
      assertThat(replica.client().call("DBSIZE")).isEqualTo(keys);
    }
  }
}
