package dev.millrace.engine.following.age;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.StreamTimes.Mark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AgeFileTest {
  private static final ReplicationId ID = new ReplicationId("a".repeat(40));

  @TempDir Path directory;

  private AgeFile open() {
    return new AgeFile(
        new FileJobs(Environment.SYSTEM), directory.resolve("aof"), _ -> {}, () -> 0);
  }

  private DataAge.@Nullable Saved read() {
    try (AgeFile file = open()) {
      return file.read();
    }
  }

  @Test
  void withoutARebootAWallClockJumpShouldNotChangeTheSavedDataAge() throws IOException {
    DataAge.Saved saved = new DataAge.Saved(ID, List.of(new Mark(7, -3), new Mark(9, 12)));
    try (AgeFile file = open()) {
      assertThat(file.read()).isNull();
      file.save(saved);
    }
    String[] fields = Files.readString(directory.resolve("aof.age")).split(" ", -1);
    fields[3] = Long.toString(System.currentTimeMillis() + TimeUnit.DAYS.toMillis(1));
    Files.writeString(directory.resolve("aof.age"), String.join(" ", fields));

    assertThat(read()).isEqualTo(saved);
  }

  @Test
  void afterARebootTheDowntimeIsMeasuredWithTheWallClock() throws IOException {
    long anHourAgo = System.currentTimeMillis() - TimeUnit.HOURS.toMillis(1);
    Files.writeString(directory.resolve("aof.age"), ID + " other-boot 5 " + anHourAgo + " 7 0\n");

    Mark mark = Objects.requireNonNull(read()).marks().getFirst();

    assertThat(TimeUnit.NANOSECONDS.toHours(System.nanoTime() - mark.nanos())).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " boot", " boot 1 2 3"})
  void aCorruptFileIsIgnored(String rest) throws IOException {
    Files.writeString(directory.resolve("aof.age"), ID + rest);

    assertThat(read()).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {" boot 1 2", " boot 1 99999999999999 3 4"})
  void aFileWithoutMarksOrFromTheFutureShowsASyncOfUnknownAge(String rest) throws IOException {
    Files.writeString(directory.resolve("aof.age"), ID + rest);

    assertThat(read()).isEqualTo(new DataAge.Saved(ID, List.of()));
  }
}
