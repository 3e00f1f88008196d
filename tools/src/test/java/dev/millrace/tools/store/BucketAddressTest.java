package dev.millrace.tools.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BucketAddressTest {
  @ParameterizedTest
  @CsvSource({
    "s3://backups, ''",
    "s3://backups/, ''",
    "S3://backups/Prod, Prod/",
    "s3://backups//a//b/, a/b/",
    "s3:/backups/a, a/",
    "s3:///backups/a, a/",
    "' s3://backups/a b ', a b/"
  })
  void shouldNormalizeEquivalentS3Urls(String text, String prefix) throws IOException {
    assertThat(BucketAddress.parse(text)).contains(new BucketAddress("backups", prefix));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/backup", "backup", "./s3://b", "s3", "backup-18:30/a", ""})
  void shouldNotParseALocalPathAsAnS3Url(String text) throws IOException {
    assertThat(BucketAddress.parse(text)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://backups.s3.example/a?X-Amz-Signature=hidden",
        "gs://backups",
        "s3://",
        "s3://id:hidden@backups/a",
        "s3://id:hid/den@backups",
        "s3://host:9000/backups",
        "s3://backups/a?secret=hidden",
        "s3://backups/a/../b"
      })
  void shouldRejectAnInvalidUrlWithoutEchoingIt(String text) {
    assertThatIOException()
        .isThrownBy(() -> BucketAddress.parse(text))
        .withMessageContaining("s3://BUCKET/PREFIX")
        .withMessageNotContaining("hid");
  }

  @ParameterizedTest
  @ValueSource(strings = {"s3://backups/a?b", "s3://backups/a#b", "s3://backups#b"})
  void shouldRejectAQueryOrFragmentWithASpecificMessage(String text) {
    assertThatIOException()
        .isThrownBy(() -> BucketAddress.parse(text))
        .withMessageEndingWith("cannot contain ? or #");
  }
}
