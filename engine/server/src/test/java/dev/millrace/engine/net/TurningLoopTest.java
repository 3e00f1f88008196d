package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.net.TurningLoop.Look;
import io.netty.channel.IoEventLoopGroup;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class TurningLoopTest {
  @ParameterizedTest
  @EnumSource(names = {"AUTO", "NIO"})
  void theLoopShouldNeitherSleepAfterAGlanceNorEndWithATurnThatFails(TransportChoice choice)
      throws InterruptedException {
    IoEventLoopGroup group = TurningLoop.group("test", 1, Transport.of(choice).handlers());
    CountDownLatch turns = new CountDownLatch(100);
    try {
      TurningLoop loop = (TurningLoop) group.next();
      loop.between(() -> {
        turns.countDown();
        if (turns.getCount() == 50) {
          throw new IllegalStateException("on purpose");
        }
        return turns.getCount() > 0 ? Look.GLANCE : Look.WAIT;
      });
      loop.execute(() -> {});
      assertThat(turns.await(20, TimeUnit.SECONDS)).isTrue();
    } finally {
      group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }
  }
}
