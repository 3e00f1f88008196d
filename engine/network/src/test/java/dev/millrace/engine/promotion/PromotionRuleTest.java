package dev.millrace.engine.promotion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.promotion.PromotionRequest.Mechanism;
import dev.millrace.engine.promotion.PromotionRule.Reason;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The table of the promotion rule. The limit on the age is 30 s, and that on the lag 10 s. */
class PromotionRuleTest {
  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "stale-replicas.md");

  private static ReplicaFacts facts(
      Content content, long age, long linkDown, long lag, @Nullable String obstacle) {
    return new ReplicaFacts(
        content,
        age < 0 ? ReplicaFacts.UNKNOWN : age * 1000,
        linkDown * 1000,
        lag * 1000,
        10_000,
        obstacle);
  }

  private static ReplicaFacts withOnly(Reason reason) {
    return switch (reason) {
      case INCOMPLETE -> facts(Content.INCOMPLETE, 0, 0, 0, null);
      case NEVER_SYNCED -> facts(Content.NEVER_SYNCED, 0, 0, 0, null);
      case SKIPPED_DATA -> facts(Content.SKIPPED_DATA, 0, 0, 0, null);
      case DISCONNECTED -> facts(Content.COMPLETE, -1, 31, 0, null);
      case TOO_OLD -> facts(Content.COMPLETE, 31, 0, 0, null);
      case STALE -> facts(Content.COMPLETE, 11, 0, 11, null);
      case UNWRITABLE -> facts(Content.COMPLETE, 0, 0, 0, "its disk is full");
    };
  }

  @ParameterizedTest
  @EnumSource(Reason.class)
  void theRuleIsTheTableOfTheManual(Reason reason) throws IOException {
    String start = "| " + reason.name().replace('_', ' ') + " |";
    String[] cells =
        Files.readAllLines(PAGE).stream()
            .map(line -> line.toUpperCase(Locale.ROOT).replace("`", ""))
            .filter(line -> line.startsWith(start))
            .findFirst()
            .orElseThrow()
            .split("\\|", -1);
    int column = 3;
    for (Kind kind : Kind.values()) {
      String cell = cells[column++].strip();
      for (Mechanism mechanism : Mechanism.values()) {
        boolean isRefused =
            cell.equals("REFUSED")
                || cell.equals("REFUSED BY " + mechanism)
                || (cell.startsWith("ALLOWED BY ") && !cell.endsWith(" " + mechanism));
        assertThat(reason(withOnly(reason), new PromotionRequest(mechanism, kind, 0, 30_000)))
            .as("%s by %s", kind, mechanism)
            .isEqualTo(isRefused ? reason : null);
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # kind,     age, link down, master dead, refusal
          AUTOMATIC,   30,         0,           0,
          AUTOMATIC, 3630,      3600,        3600,
          AUTOMATIC, 3631,      3600,        3600, TOO_OLD
          AUTOMATIC,    5,      9999,           0,
          AUTOMATIC,   -1,      3630,        3600,
          AUTOMATIC,   -1,      3631,        3600, DISCONNECTED
          PLANNED,     25,        15,          15,
          PLANNED,     26,        15,          15, STALE
          """)
  void dataIsJudgedByItsAgeWhenTheMasterWasLastAlive(
      Kind kind, long age, long linkDown, long dead, @Nullable Reason expected) {
    assertThat(
            reason(
                facts(Content.COMPLETE, age, linkDown, age, null),
                new PromotionRequest(Mechanism.CLUSTER, kind, dead * 1000, 30_000)))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          SENTINEL, AUTOMATIC, TOO_OLD,      SENTINEL FAILOVER
          SENTINEL, AUTOMATIC, DISCONNECTED, REPLICAOF NO ONE
          SENTINEL, PLANNED,   STALE,        REPLICAOF NO ONE
          CLUSTER,  PLANNED,   UNWRITABLE,   CLUSTER FAILOVER FORCE
          CLUSTER,  AUTOMATIC, INCOMPLETE,   CLUSTER FAILOVER TAKEOVER
          CLUSTER,  PLANNED,   SKIPPED_DATA, CLUSTER FAILOVER FORCE
          FAILOVER, PLANNED,   UNWRITABLE,   REPLICAOF NO ONE
          """)
  void aRefusalNamesTheMildestOverrideThatWorks(
      Mechanism mechanism, Kind kind, Reason reason, String override) {
    assertThat(
            PromotionRule.refusal(
                withOnly(reason), new PromotionRequest(mechanism, kind, 0, 30_000)))
        .extracting(PromotionRefusal::override)
        .isEqualTo(override);
  }

  private static @Nullable Reason reason(ReplicaFacts facts, PromotionRequest request) {
    PromotionRefusal refusal = PromotionRule.refusal(facts, request);
    return refusal == null ? null : refusal.reason();
  }
}
