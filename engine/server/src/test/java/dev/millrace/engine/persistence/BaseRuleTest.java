package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Tests the two triggers of an automatic AOF rewrite: AOF growth (as in Redis) and low disk space.
 */
class BaseRuleTest {
  private static final long MEGA = 1 << 20;
  private static final long LARGE_VOLUME = 500_000 * MEGA;
  private static final BaseRule REDIS = new BaseRule(100, 64 * MEGA);

  private static boolean isDue(long baseMega, long logMega, long datasetMega, long roomBytes) {
    return REDIS.isDue(
        baseMega * MEGA, 0, (baseMega + logMega) * MEGA, datasetMega * MEGA, roomBytes);
  }

  @Test
  void shouldUseRedisGrowthRuleWhenDiskSpaceIsAmple() {
    assertThat(isDue(0, 63, 60, LARGE_VOLUME)).as("below the least size").isFalse();
    assertThat(isDue(0, 64, 60, LARGE_VOLUME)).isTrue();
    assertThat(isDue(100, 99, 100, LARGE_VOLUME)).as("below the percentage").isFalse();
    assertThat(isDue(100, 100, 100, LARGE_VOLUME)).isTrue();
  }

  @Test
  void aofGrowthShouldBeRelativeToTheSizeAfterTheLastRewrite() {
    assertThat(REDIS.isDue(100 * MEGA, 30 * MEGA, 259 * MEGA, 100 * MEGA, LARGE_VOLUME)).isFalse();
    assertThat(REDIS.isDue(100 * MEGA, 30 * MEGA, 260 * MEGA, 100 * MEGA, LARGE_VOLUME)).isTrue();
  }

  @Test
  void shouldRewriteEarlyWhenDiskSpaceIsLow() {
    assertThat(isDue(150, 30, 150, 220 * MEGA)).isFalse();
    assertThat(isDue(150, 60, 150, 190 * MEGA)).isTrue();
    assertThat(isDue(0, 30, 10, 34 * MEGA)).as("messages of PUBLISH for the most part").isTrue();
  }

  @Test
  void shouldSkipRewritesThatCannotFreeEnoughSpace() {
    assertThat(isDue(150, 60, 150, 140 * MEGA)).isFalse();
    assertThat(isDue(150, 10, 150, 155 * MEGA)).isFalse();
  }

  @Test
  void shouldNeverRewriteWhenDisabled() {
    BaseRule off = new BaseRule(0, 64 * MEGA);
    assertThat(off.isDue(0, 0, 1000 * MEGA, 10 * MEGA, LARGE_VOLUME)).isFalse();
    assertThat(off.isDue(0, 0, 30 * MEGA, 10 * MEGA, 20 * MEGA)).isFalse();
  }
}
