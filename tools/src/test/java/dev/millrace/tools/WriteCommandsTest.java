package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Holds an assumption of {@code ReplicaAbilities}, with every plugin loaded. */
@Tag("server")
class WriteCommandsTest {
  private static final int OF_THE_PREVIOUS_RELEASE = 180;

  @Test
  void thePreviousReleaseShouldHaveEveryWriteCommand(@TempDir Path directory) throws Exception {
    try (LiveServer server = new LiveServer(directory)) {
      assertThat(server.client().aclCat("write"))
          .as("ReplicaAbilities must refuse a new command until each follower's handshake")
          .hasSize(OF_THE_PREVIOUS_RELEASE);
    }
  }
}
