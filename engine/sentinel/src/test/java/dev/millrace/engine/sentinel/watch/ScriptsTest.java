package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the ordering, concurrency limit and retries of notification and reconfiguration scripts.
 */
class ScriptsTest {
  private final FakeWorld world = new FakeWorld();
  private final Clock clock = new Clock(world);
  private final Scripts scripts = new Scripts(world, clock);

  private void call(String name) {
    scripts.call(List.of(name, "argument"));
    scripts.tick();
  }

  private void end(int which, int exitCode, int signal) {
    world.programs.get(which).end().ended(exitCode, signal);
  }

  @Test
  void shouldDequeueAScriptThatSucceeded() {
    call("/a");
    assertThat(world.programs.getFirst().arguments()).containsExactly("/a", "argument");
    assertThat(scripts.running()).isOne();
    end(0, 0, 0);
    assertThat(scripts.calls()).isEmpty();
    assertThat(world.events).isEmpty();
  }

  @Test
  void shouldRetryWithBackoffAfterExitCodeOneOrASignal() {
    call("/a");
    end(0, 1, 0);
    world.now += 29_999;
    scripts.tick();
    assertThat(world.programs).hasSize(1);
    world.now += 1;
    scripts.tick();
    assertThat(world.programs).hasSize(2);
    end(1, 0, 9);
    world.now += 59_999;
    scripts.tick();
    assertThat(world.programs).hasSize(2);
    for (int i = 2; i < 10; i++) {
      world.now += 30_000L << i;
      scripts.tick();
      end(i, 1, 0);
    }
    assertThat(scripts.calls()).isEmpty();
    assertThat(world.events).containsExactly("-script-error /a 0 1");
  }

  @Test
  void shouldNotRetryAfterExitCodeTwo() {
    call("/a");
    end(0, 2, 0);
    assertThat(scripts.calls()).isEmpty();
    assertThat(world.events).containsExactly("-script-error /a 0 2");
  }

  @Test
  void shouldKillAScriptThatTimesOut() {
    call("/a");
    world.now += 60_001;
    scripts.tick();
    scripts.tick();
    assertThat(world.killed).containsExactly(1L);
    assertThat(world.events).containsExactly("-script-timeout /a 1");
  }

  @Test
  void shouldRetryIfTheScriptCannotBeStarted() {
    world.canStart = false;
    call("/a");
    assertThat(scripts.running()).isZero();
    world.canStart = true;
    world.now += 30_000;
    scripts.tick();
    assertThat(scripts.running()).isOne();
  }

  @Test
  void shouldLimitRunningAndQueuedScripts() {
    for (int i = 0; i < 300; i++) {
      call("/" + i);
    }
    assertThat(world.programs).hasSize(16);
    assertThat(scripts.calls()).hasSize(256);
    assertThat(scripts.calls().get(16).args()).startsWith("/60");
    end(3, 0, 0);
    scripts.tick();
    assertThat(world.programs.getLast().arguments()).startsWith("/60");
  }
}
