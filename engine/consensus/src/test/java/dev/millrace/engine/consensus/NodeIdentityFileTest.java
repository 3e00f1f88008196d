package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.consensus.member.Committed;
import dev.millrace.engine.consensus.member.NodeIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeIdentityFileTest {
  @Test
  void shouldOpenTheFileOfAnEarlierRelease(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("consensus.node"), "abc 3 abc.1 7\n");
    NodeIdentity read = new NodeIdentityFile(directory, Environment.SYSTEM).begin(true, 500);
    assertThat(read.incarnation()).isGreaterThan(3);
    assertThat(read)
        .isEqualTo(new NodeIdentity("abc", read.incarnation(), "abc.1", 7, 500, Committed.NOTHING));
  }

  @Test
  void leaseDurationAndCommitOffsetShouldSurviveARestart(@TempDir Path directory)
      throws IOException {
    NodeIdentityFile file = new NodeIdentityFile(directory, Environment.SYSTEM);
    file.write(new NodeIdentity("abc", 3, "g", 7, 20_000, new Committed(6, 99)));
    NodeIdentity read = file.begin(true, 500);
    assertThat(read.leaseMillis()).isEqualTo(20_000);
    assertThat(read.committed()).isEqualTo(new Committed(6, 99));
    assertThat(file.begin(false, 500).node()).isNotEqualTo("abc");
  }

  @Test
  void shouldRefuseACorruptFile(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("consensus.node"), "abc 3 g 7 500\n");
    assertThatThrownBy(() -> new NodeIdentityFile(directory, Environment.SYSTEM).begin(true, 500))
        .hasMessageContaining("valid node identity");
  }
}
