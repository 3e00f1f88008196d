package dev.millrace.engine.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests CPU pinning with the real OS scheduler. One thread (the "waker") pins a sleeping thread
 * (the "follower"), so that both run on the same core. On a single-core machine, the tests expect
 * no pinning.
 */
class CoreAffinityTest {
  private final String allCores = ownCores();
  private final boolean hasSeveralCores = !isOneCore(allCores);
  private final AtomicBoolean isAsleep = new AtomicBoolean(true);
  private final CoreAffinity affinity = new CoreAffinity(isAsleep::get);
  private final ExecutorService follower = Executors.newSingleThreadExecutor();

  CoreAffinityTest() throws Exception {
    follower.submit(affinity::join).get();
  }

  @AfterEach
  void endTheFollower() {
    follower.close();
  }

  private static String ownCores() throws IOException {
    return Files.readAllLines(Path.of("/proc/thread-self/status")).stream()
        .filter(line -> line.startsWith("Cpus_allowed_list:"))
        .map(line -> line.substring(line.indexOf(':') + 1).strip())
        .findFirst()
        .orElseThrow();
  }

  private static boolean isOneCore(String cores) {
    return cores.matches("\\d+");
  }

  private <T> T onFollower(Callable<T> work) throws Exception {
    return follower.submit(work).get();
  }

  private String followersCores() throws Exception {
    return onFollower(CoreAffinityTest::ownCores);
  }

  @Test
  void shouldPinASleepingThreadToOneCoreAndUnpinItAgain() throws Exception {
    assertThat(affinity.bindHere()).isEqualTo(hasSeveralCores);
    assertThat(followersCores()).matches(CoreAffinityTest::isOneCore);
    assertThat(ownCores()).as("the waker").isEqualTo(allCores);

    affinity.release();

    assertThat(affinity.isBound()).isFalse();
    assertThat(followersCores()).isEqualTo(allCores);
  }

  @Test
  void aRunningThreadShouldNotBePinned() throws Exception {
    isAsleep.set(false);

    assertThat(affinity.bindHere()).isFalse();
    assertThat(followersCores()).isEqualTo(allCores);
  }

  @Test
  void childThreadsShouldNotInheritThePinning() throws Exception {
    affinity.bindHere();
    FutureTask<String> child = new FutureTask<>(CoreAffinityTest::ownCores);

    onFollower(() -> Thread.ofPlatform().start(child));

    assertThat(child.get()).isEqualTo(allCores);
  }

  @Test
  void unpinningTheCurrentThreadShouldLeaveOtherThreadsPinned() throws Exception {
    affinity.bindHere();

    CoreAffinity.releaseCurrentThread();
    assertThat(affinity.isBound()).isEqualTo(hasSeveralCores);

    follower.submit(CoreAffinity::releaseCurrentThread).get();
    assertThat(followersCores()).isEqualTo(allCores);
  }

  @Test
  void aPinnedThreadShouldNotPinOtherThreads() throws Exception {
    CoreAffinity other = new CoreAffinity(() -> true);
    try (ExecutorService otherFollower = Executors.newSingleThreadExecutor()) {
      otherFollower.submit(other::join).get();
      affinity.bindHere();

      assertThat(onFollower(other::bindHere)).isFalse();
      assertThat(otherFollower.submit(CoreAffinityTest::ownCores).get()).isEqualTo(allCores);
    }
  }

  @Test
  void unpinningShouldRespectANarrowedAffinityMask() throws Exception {
    CoreAffinity taskset = new CoreAffinity(() -> true);
    try (ExecutorService waker = Executors.newSingleThreadExecutor()) {
      waker.submit(taskset::join).get();
      waker.submit(affinity::bindHere).get();
      taskset.bindHere();

      affinity.release();

      assertThat(followersCores())
          .matches(CoreAffinityTest::isOneCore)
          .isEqualTo(waker.submit(CoreAffinityTest::ownCores).get());
    }
  }

  @Test
  void refreshShouldApplyAWidenedAffinityMask() throws Exception {
    CoreAffinity cpuset = new CoreAffinity(() -> true);
    try (ExecutorService waker = Executors.newSingleThreadExecutor()) {
      waker.submit(cpuset::join).get();
      waker.submit(affinity::bindHere).get();
      cpuset.bindHere();
      affinity.release();
      cpuset.release();

      affinity.refresh();

      assertThat(followersCores()).isEqualTo(allCores);
    }
  }

  @Test
  void aDeregisteredThreadShouldNotBePinnedAgain() throws Exception {
    affinity.bindHere();

    follower.submit(affinity::leave).get();

    assertThat(affinity.bindHere()).isFalse();
    assertThat(followersCores()).isEqualTo(allCores);
  }
}
