package dev.millrace.engine.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.member.ProgressWatch.Step;
import org.junit.jupiter.api.Test;

class ProgressWatchTest {
  private static final int LARGE = 1 << 20;

  private final StubHost host = new StubHost();
  private final ProgressWatch watch = new ProgressWatch(host);

  private Step next() {
    host.advance(100);
    return watch.check(host.nanos);
  }

  @Test
  void aLargeValueShouldShowProgressOnlyWhileItsOldestBytesMove() {
    assertThat(next()).isEqualTo(Step.NONE);
    host.received = LARGE;
    assertThat(next()).isEqualTo(Step.RECEIVING);
    assertThat(next()).isEqualTo(Step.WAITING);
    host.end = LARGE;
    host.written = LARGE / 2;
    assertThat(next()).isEqualTo(Step.WRITING);
    host.received += LARGE;
    assertThat(next()).isEqualTo(Step.NONE);
  }

  @Test
  void receivingTheSameBytesAgainOnANewLinkShouldBeNoProgress() {
    assertThat(next()).isEqualTo(Step.NONE);
    host.received = 2 * LARGE;
    assertThat(next()).isEqualTo(Step.RECEIVING);
    host.received = -1;
    assertThat(next()).isNotEqualTo(Step.RECEIVING);
    host.received = LARGE;
    assertThat(next()).isNotEqualTo(Step.RECEIVING);
    host.received = 3 * LARGE;
    assertThat(next()).isEqualTo(Step.RECEIVING);
  }

  @Test
  void aDiskThatIsLateWithSmallWritesShouldShowNoProgress() {
    assertThat(next()).isEqualTo(Step.NONE);
    host.received = 1000;
    host.end = 1000;
    host.written = 1000;
    assertThat(next()).isEqualTo(Step.NONE);
  }

  @Test
  void aFollowerWhoseAcksShowItsProgressShouldSendNoNotices() {
    for (int i = 0; i < 3; i++) {
      host.durable = host.end;
      host.end += LARGE;
      host.received = host.end;
      host.written = host.end;
      assertThat(next()).isEqualTo(Step.NONE);
    }
  }

  @Test
  void aNoticeOfProgressShouldBeABusyNoticeWithOneMoreToken() {
    Message progress = new Message.Progress("g", 3, "b");
    Message busy = new Message.Notice(Message.Kind.BUSY, "g", 3, "b");
    assertThat(progress.text()).isEqualTo("BUSY g 3 b progress");
    assertThat(Message.of(progress.text())).isEqualTo(progress);
    assertThat(Message.of("BUSY g 3 b")).isEqualTo(busy);
  }
}
