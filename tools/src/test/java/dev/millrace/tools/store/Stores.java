package dev.millrace.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;
import picocli.CommandLine;

/** Opens stores as the tools do, with environment variables supplied by the test. */
final class Stores {
  static final Map<String, String> KEYS =
      Map.of("AWS_ACCESS_KEY_ID", FakeS3.KEY_ID, "AWS_SECRET_ACCESS_KEY", FakeS3.SECRET);

  private Stores() {}

  /**
   * Opens a store with the given environment variables. By default, AWS_ENDPOINT_URL is {@code
   * endpoint} and HOME is a nonexistent directory.
   */
  static ObjectStore open(
      String address, String endpoint, Map<String, String> environment, String... options)
      throws IOException {
    Map<String, String> complete =
        new HashMap<>(Map.of("HOME", "/nonexistent", "AWS_ENDPOINT_URL", endpoint));
    complete.putAll(environment);
    return CommandLine.populateCommand(new StoreOptions(), options)
        .open(BucketAddress.parse(address).orElseThrow(), complete);
  }

  /**
   * Asserts that the call fails with the given kind of error, and returns the message. The message
   * must be one line and contain no secret.
   */
  static String failure(StoreException.Kind kind, Executable call) {
    StoreException failure = assertThrows(StoreException.class, call);
    assertThat(failure).hasNoCause().message().hasLineCount(1).doesNotContain(FakeS3.SECRET);
    assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(kind);
    return String.valueOf(failure.getMessage());
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
