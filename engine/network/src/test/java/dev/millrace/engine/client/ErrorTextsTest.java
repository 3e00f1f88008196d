package dev.millrace.engine.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The literals are what released servers send, and what released programs look for. */
class ErrorTextsTest {
  @Test
  void theTextsOfThisAndOfThePreviousReleaseShouldBeRecognized() {
    assertThat(
            List.of(
                ErrorTexts.offsetPassed(1, 2),
                "ERR offset 1 has passed, the dataset is at offset 2",
                "ERR offset 1 has passed, the dataset stands at 2"))
        .allMatch(ErrorTexts::isOffsetPassed)
        .noneMatch(ErrorTexts::isNoDigest);
    assertThat(List.of(ErrorTexts.noDigest("why"), "ERR cannot compute the digest: why"))
        .allMatch(ErrorTexts::isNoDigest)
        .noneMatch(ErrorTexts::isOffsetPassed);
    assertThat(ErrorTexts.isOffsetPassed("ERR offset must be a non-negative integer")).isFalse();
  }

  @Test
  void releasedSentinelsAndNodesShouldRecognizeOurTexts() {
    assertThat(ErrorTexts.FAILOVER_TARGET_NOT_READY)
        .isEqualTo("ERR FAILOVER target replica is not ready");
    assertThat(ErrorTexts.UNKNOWN_REPLCONF_OPTION).isEqualTo("ERR Unrecognized REPLCONF option");
  }
}
