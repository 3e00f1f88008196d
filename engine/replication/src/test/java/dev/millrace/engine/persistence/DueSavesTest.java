package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.SavePoint;
import java.util.List;
import org.junit.jupiter.api.Test;

class DueSavesTest {
  @Test
  void shouldSaveWhenBothTheChangeAndTimeThresholdsAreReached() {
    SavePoint often = new SavePoint(60, 100);
    SavePoint seldom = new SavePoint(3600, 1);
    List<SavePoint> points = List.of(seldom, often);
    assertThat(DueSaves.reached(points, 99, 3600)).isNull();
    assertThat(DueSaves.reached(points, 100, 60)).isNull();
    assertThat(DueSaves.reached(points, 100, 61)).isEqualTo(often);
    assertThat(DueSaves.reached(points, 1, 3601)).isEqualTo(seldom);
    assertThat(DueSaves.reached(points, 0, 999_999)).isNull();
    assertThat(DueSaves.reached(List.of(), 999_999, 999_999)).isNull();
  }
}
