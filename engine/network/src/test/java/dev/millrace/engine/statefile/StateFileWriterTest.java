package dev.millrace.engine.statefile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StateFileWriterTest {
  private final Queue<Consumer<@Nullable String>> writes = new ArrayDeque<>();
  private final List<String> calls = new ArrayList<>();
  private long nowMillis;
  private final StateFileWriter writer =
      new StateFileWriter(writes::add, () -> nowMillis, failure -> calls.add("write " + failure));

  private long save(String name) {
    long change = writer.changed();
    writer.save(change, failure -> calls.add(name + " " + failure));
    return change;
  }

  @Test
  void shouldReportSavedOnlyAfterTheWriteCompletes() {
    long change = save("vote");
    assertThat(writer.isSaved(change)).isFalse();
    writes.remove().accept(null);
    assertThat(writer.isSaved(change)).isTrue();
    assertThat(calls).containsExactly("write null", "vote null");
  }

  @Test
  void changesMadeWhileTheFileIsBeingWrittenShouldBeSavedInOneBatch() {
    save("first");
    long second = save("second");
    save("third");
    assertThat(writes).hasSize(1);
    writes.remove().accept(null);
    assertThat(writer.isSaved(second)).isFalse();
    writes.remove().accept(null);
    assertThat(writes).isEmpty();
    assertThat(calls)
        .containsExactly("write null", "first null", "write null", "second null", "third null");
  }

  @Test
  void shouldNotRewriteAChangeThatIsAlreadySaved() {
    long change = save("first");
    writes.remove().accept(null);
    writer.save(change, failure -> calls.add("again " + failure));
    writer.writeIfDue();
    assertThat(writes).isEmpty();
    assertThat(calls).endsWith("again null");
  }

  @Test
  void shouldReportAFailureAndRetryAfterASecond() {
    long change = save("vote");
    writes.remove().accept("disk full");
    assertThat(calls).endsWith("vote disk full");
    assertThat(writer.isSaved(change)).isFalse();
    nowMillis += 999;
    writer.writeIfDue();
    assertThat(writes).isEmpty();
    nowMillis++;
    writer.writeIfDue();
    assertThat(writes).hasSize(1);
  }

  @Test
  void aNewSaveRequestShouldRetryAFailedWriteImmediately() {
    save("first");
    writes.remove().accept("disk full");
    save("second");
    assertThat(writes).hasSize(1);
  }
}
