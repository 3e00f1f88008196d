package dev.millrace.bench.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the handling of an application's processes, with shell commands in their place. */
@Timeout(60)
class DriverTest {
  private static ShellJob job(String command) throws IOException {
    return new ShellJob(command, List.of(), Path.of("unused"));
  }

  @Test
  void eachRunShouldSendThePortAndTheDuration() throws IOException {
    try (Driver driver = new Driver(job("while read port millis; do echo $port$millis; done"))) {
      assertThat(driver.run(7, Duration.ofSeconds(2))).isEqualTo(72_000);
      assertThat(driver.run(8, Duration.ZERO)).isEqualTo(80);
    }
  }

  @ParameterizedTest
  @CsvSource({"exit 3, exited with status 3", "read; echo 0; read, instead of a number"})
  void aFailureShouldEndWithTheApplicationsMessage(String command, String message)
      throws IOException {
    try (Driver driver = new Driver(job("echo the cause >&2; " + command))) {
      assertThatIOException()
          .isThrownBy(() -> driver.run(1, Duration.ZERO))
          .withMessageContaining(message)
          .withMessageEndingWith("the cause");
    }
  }

  @Test
  void aFailedInstallerShouldBeReported() throws IOException {
    try (ShellJob job = job("echo no such package >&2; false")) {
      assertThatIOException()
          .isThrownBy(job::awaitSuccess)
          .withMessageEndingWith("no such package");
    }
  }

  @Test
  void aJobThatHangsShouldTimeOut() throws IOException {
    try (ShellJob job = job("read; echo ready; sleep 100")) {
      job.call("", Duration.ofMinutes(1));
      assertThatIOException()
          .isThrownBy(() -> job.call("", Duration.ZERO))
          .withMessageContaining("did not reply");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"wait", "exit 1"})
  void workersShouldEndWithTheirJob(String ending) throws IOException, InterruptedException {
    long worker;
    try (ShellJob job = job("read; sleep 100 & echo $!; " + ending)) {
      worker = Long.parseLong(job.call("", Duration.ofMinutes(1)));
    }
    // The timeout fails the test. An orphan may stay a zombie, which is alive but has no command.
    while (ProcessHandle.of(worker).flatMap(each -> each.info().command()).isPresent()) {
      Thread.sleep(10);
    }
  }
}
