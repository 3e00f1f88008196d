package dev.millrace.backlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the changes of state; {@link SendLoopStress} has the races. */
class SendLoopTest {
  private static final class Passes implements SendLoop.Pass<String> {
    final List<String> calls = new ArrayList<>();

    @Override
    public void send(String reader) {
      calls.add("send " + reader);
    }

    @Override
    public void release(String reader) {
      calls.add("release " + reader);
    }
  }

  private final Passes passes = new Passes();
  private final SendLoop<String> loop = new SendLoop<>(passes, null);

  @Test
  void aSecondTransferShouldBeRefused() {
    loop.enterFiles();

    assertThatThrownBy(loop::enterFiles).hasMessageContaining("from FILES to FILES");
  }

  @Test
  void aSecondReaderShouldBeRefusedAndTheFirstStillReleased() {
    loop.enterBacklog("first");
    loop.reachedEnd();

    assertThatThrownBy(() -> loop.enterBacklog("second"))
        .hasMessageContaining("from LIVE to BACKLOG");
    loop.close();
    assertThat(passes.calls).containsExactly("send first", "release first");
  }

  @Test
  void aTransferThatEndsAfterTheCloseShouldHaveItsReaderReleased() {
    loop.enterFiles();
    loop.close();
    loop.enterBacklog("late");

    assertThat(loop.state()).isEqualTo(SendLoop.State.CLOSED);
    assertThat(passes.calls).containsExactly("release late");
  }
}
