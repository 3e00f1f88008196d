package dev.millrace.engine.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays what Redis 8.8.0 with its time series module replied to our own requests. */
class RecordedRepliesTest {
  private static InputStream open(String name) {
    return Objects.requireNonNull(
        RecordedRepliesTest.class.getResourceAsStream("/recorded/" + name));
  }

  private static String text(String name) throws IOException {
    try (InputStream in = open(name)) {
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"arguments.txt", "random-resp2.txt", "random-resp3.txt", "twa-edges.txt"})
  void shouldReplyAsRedisDoes(String name) throws IOException {
    try (SeriesRunner series = new SeriesRunner()) {
      series.runner.client().protocol(name.contains("resp3") ? 3 : 2);
      series.play(text(name));
    }
  }

  @Test
  void shouldHoldWhatRedisSavedAndContinueItsOpenBuckets() throws IOException {
    try (SeriesRunner loaded = new SeriesRunner();
        SeriesRunner written = new SeriesRunner()) {
      loaded.load(open("rules.rdb"));
      written.play(text("before-rules-rdb.txt"));
      assertThat(loaded.digests()).hasSizeGreaterThan(15).isEqualTo(written.digests());
      loaded.play(text("after-rules-rdb.txt"));
    }
  }
}
