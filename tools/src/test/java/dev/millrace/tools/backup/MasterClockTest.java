package dev.millrace.tools.backup;

import static dev.millrace.aof.format.TimeMark.Origin.MASTER;
import static dev.millrace.aof.format.TimeMark.Origin.RECEIPT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests which timestamps a backup gives to the last writes before a failover. The backup fetches
 * these writes from the promoted replica. It normally uses the replica's {@link TimeMark}s, which
 * record when each write arrived.
 *
 * <p>If the timestamps have a long gap, the replica may have been disconnected and received the
 * writes late. The backup then ignores the arrival times after the gap.
 */
class MasterClockTest {
  private static final TimeMark LAST_OF_OLD_MASTER = new TimeMark(100, 31_500, MASTER);

  private static List<TimeMark> keptOf(TimeMark... recorded) throws IOException {
    ReplicationId id = ReplicationId.random(new SplittableRandom(1));
    try (MasterClock clock =
        new MasterClock(
            new Login(),
            new Address("127.0.0.1", 1, false, "", ""),
            id,
            LAST_OF_OLD_MASTER,
            new SourceAge(_ -> {}),
            false)) {
      List.of(recorded).forEach(clock::addRecorded);
      return clock.takeUpTo(Long.MAX_VALUE);
    }
  }

  @Test
  void writesJustBeforeAFailoverShouldKeepTheirTimestamp() throws IOException {
    TimeMark received = new TimeMark(200, 31_570, RECEIPT);
    TimeMark own = new TimeMark(200, 32_400, MASTER);
    assertThat(keptOf(received, own)).containsExactly(received, own);
  }

  @Test
  void shouldIgnoreTimestampsOfAReplicaThatMayHaveBeenDisconnected() throws IOException {
    TimeMark own = new TimeMark(200, 91_000, MASTER);
    assertThat(keptOf(new TimeMark(100, 90_000, RECEIPT), new TimeMark(200, 90_500, RECEIPT), own))
        .containsExactly(own);
  }

  @Test
  void aJumpAndItsCorrectionShouldBeKeptOnceThoughEachReplyRepeatsThem() throws IOException {
    TimeMark ahead = new TimeMark(100, 7_232_000, MASTER);
    TimeMark corrected = new TimeMark(100, 35_000, MASTER);
    assertThat(keptOf(ahead, corrected, ahead, corrected)).containsExactly(ahead, corrected);
  }
}
