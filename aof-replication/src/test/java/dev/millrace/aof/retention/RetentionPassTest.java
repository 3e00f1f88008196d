package dev.millrace.aof.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.TestStream;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RetentionPassTest {
  private static final String FIRST = new SegmentName(0).fileName();

  private final Semaphore mayDelete = new Semaphore(0);
  private final LogFixture fixture = LogFixture.fresh();
  private final SegmentedLog log = fixture.log;

  /** Eight segments of equal size before the base, on a full volume. */
  RetentionPassTest() throws IOException {
    for (int i = 0; i < 8; i++) {
      fixture.write(TestStream.select(0));
      fixture.writer.roll(0);
    }
    RetentionTest.adoptBase(fixture, log.writtenOffset());
    fixture.store.setCapacity(fixture.store.used());
  }

  /** Runs the step on a new thread, and returns once that waits or has ended. */
  private static FutureTask<Void> begin(DiskStep step) {
    Callable<Void> work =
        () -> {
          step.run();
          return null;
        };
    FutureTask<Void> task = new FutureTask<>(work);
    Thread thread = Thread.ofPlatform().daemon().start(task);
    while (!task.isDone() && thread.getState() != Thread.State.WAITING) {
      LockSupport.parkNanos(1_000_000);
    }
    return task;
  }

  private FutureTask<Void> hangInFirstDeletion() {
    fixture.store.observer =
        operation -> {
          if (operation.equals("delete " + FIRST)) {
            fixture.store.observer = _ -> {};
            mayDelete.acquireUninterruptibly();
          }
        };
    return begin(log.retention()::retire);
  }

  @Test
  void overlappingPassesShouldDeleteNoMoreThanOne() throws IOException {
    RetentionPass one = log.retention().newPass();
    RetentionPass other = log.retention().newPass();

    for (int i = 0; i < 8; i++) {
      one.advance();
      other.advance();
    }

    assertThat(log.held().start()).isEqualTo(log.writtenOffset() / 2);
  }

  @Test
  void l3_aPinTakenDuringAPassShouldProtectItsSegment() throws IOException {
    RetentionPass pass = log.retention().newPass();
    assertThat(pass.advance()).isTrue();
    long start = log.held().start();

    try (var _ = log.pin(start)) {
      pass.complete();
    }

    assertThat(log.held().start()).isEqualTo(start);
  }

  @Test
  void aSyncCycleShouldNotWaitForAHungDeletion() throws Exception {
    FutureTask<Void> deletion = hangInFirstDeletion();
    fixture.store.setCapacity(Long.MAX_VALUE);

    fixture.write(TestStream.select(0));
    fixture.writer.roll(0);

    assertThat(log.durableOffset()).isEqualTo(log.writtenOffset());
    mayDelete.release();
    deletion.get();
  }

  @Test
  void aNewAofShouldNotReuseANameThatIsStillBeingDeleted() throws Exception {
    fixture.writer.finish(0);
    LogFixture.catalogOf(log).endAppending();
    FutureTask<Void> deletion = hangInFirstDeletion();
    fixture.store.setCapacity(Long.MAX_VALUE);
    ReplicationHistory history = log.history();

    FutureTask<Void> restart =
        begin(() -> {
          BaseDraft draft = log.drafts().newRestartBase(0);
          draft.write(ByteBuffer.allocate(10));
          log.restart(draft, history);
        });
    mayDelete.release();
    deletion.get();
    restart.get();

    assertThat(fixture.store.files()).contains(FIRST);
  }

  @Test
  void closingShouldWaitForTheRunningDeletionAndEndThePass() throws Exception {
    fixture.writer.finish(0);
    LogFixture.catalogOf(log).endAppending();
    FutureTask<Void> deletion = hangInFirstDeletion();

    FutureTask<Void> closing = begin(log::close);
    assertThat(closing.isDone()).isFalse();
    mayDelete.release();
    deletion.get();
    closing.get();

    assertThat(fixture.store.files()).filteredOn(name -> name.startsWith("stream-")).hasSize(8);
  }
}
