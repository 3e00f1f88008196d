package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests {@link Model}, which {@link CombinationsTest} uses to validate datasets. */
class ModelTest {
  private final Model model = new Model();

  private void write(int number, long sentMillis, long acknowledgedMillis) {
    model.add("k", new Model.Write(number, "node", sentMillis, acknowledgedMillis));
  }

  private List<String> possibleAt(long millis) {
    return Stream.of("", "1,", "2,", "1,2,", "2,1,", "1,1,2,")
        .filter(value -> model.violations(Map.of("k", value), millis).isEmpty())
        .toList();
  }

  @Test
  void shouldRequireAcknowledgedWritesAndAllowUnacknowledgedWrites() {
    write(1, 1000, 1100);
    write(2, 2000, Model.NEVER);
    assertThat(possibleAt(500)).containsExactly("");
    assertThat(possibleAt(1500)).containsExactly("1,");
    assertThat(possibleAt(2500)).containsExactly("1,", "1,2,");
    assertThat(model.violations(Map.of("k", "1,", "other", "1,"), 1500)).hasSize(1);
  }

  @Test
  void shouldTolerateALostWriteOnlyIfTheNodeThatAcknowledgedItFailed() {
    write(1, 1000, 1100);
    write(Model.DELETE, 2000, 2100);
    write(2, 3000, 3100);
    model.allow(new Model.Loss("other", 4000, 0, 4000));
    model.allow(new Model.Loss("node", 5000, 1500, 2500));
    assertThat(possibleAt(4500)).containsExactly("2,");
    assertThat(possibleAt(5500)).containsExactly("2,", "1,2,");
  }
}
