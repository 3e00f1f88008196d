package dev.millrace.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the load generator's requests and its counting of replies. */
class LoadTest {
  private static final long SEED = 4711;

  @Test
  void shouldUseFreshKeysInEachBatch() {
    long[] next = {7};
    RequestBatch batch = new RequestBatch(Form.SET, 0, 2, "xxx", () -> next[0]++);
    assertThat(text(batch.withNewKeys()))
        .isEqualTo(
            "*3\r\n$3\r\nSET\r\n$16\r\nkey:000000000007\r\n$3\r\nxxx\r\n"
                + "*3\r\n$3\r\nSET\r\n$16\r\nkey:000000000008\r\n$3\r\nxxx\r\n");
    next[0] = 987_654_321_012L;
    assertThat(text(batch.withNewKeys())).contains("key:987654321012", "key:987654321013");
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void shouldEncodeEveryWorkloadAsValidResp(Form form) {
    for (int first = 0; first < 5; first++) {
      RequestBatch batch = new RequestBatch(form, first, 1, "xxxxx", () -> 42);
      List<String> words = form.arguments(first);
      String[] lines = text(batch.withNewKeys()).split("\r\n", -1);
      assertThat(lines[0]).isEqualTo("*" + words.size());
      for (int i = 0; i < words.size(); i++) {
        assertThat(lines[1 + 2 * i]).isEqualTo("$" + lines[2 + 2 * i].length());
      }
      assertThat(lines).hasSize(2 + 2 * words.size());
    }
  }

  @Test
  void shouldSpreadTheCommandMixAcrossUnpipelinedConnections() {
    List<String> sent = new ArrayList<>();
    for (int connection = 0; connection < 5; connection++) {
      RequestBatch batch = new RequestBatch(Form.CACHE, connection, 1, "x", () -> 42);
      sent.add(text(batch.withNewKeys()).split("\r\n", -1)[2]);
    }
    assertThat(sent).containsExactlyInAnyOrder("GET", "GET", "GET", "GET", "SET");
  }

  @Test
  void shouldCountRepliesAtEverySplitPosition() {
    byte[] replies =
        ("+OK\r\n:12\r\n$-1\r\n$0\r\n\r\n$5\r\nab\r\nc\r\n+QUEUED\r\n*0\r\n"
                + "*2\r\n*2\r\n:1\r\n$1\r\nx\r\n$2\r\nyz\r\n*-1\r\n+OK\r\n")
            .getBytes(StandardCharsets.US_ASCII);
    for (int first = 0; first <= replies.length; first++) {
      for (int second = first; second <= replies.length; second++) {
        ReplyCounter counter = new ReplyCounter();
        int complete =
            counter.count(ByteBuffer.wrap(replies, 0, first))
                + counter.count(ByteBuffer.wrap(replies, first, second - first))
                + counter.count(ByteBuffer.wrap(replies, second, replies.length - second));
        assertThat(complete).as("cut at %d and %d", first, second).isEqualTo(10);
      }
    }
  }

  @Test
  void shouldEndTheRunAtAnErrorReply() {
    ByteBuffer error = ByteBuffer.wrap("-OOM no\r\n".getBytes(StandardCharsets.US_ASCII));
    assertThatThrownBy(() -> new ReplyCounter().count(error)).hasMessageContaining("-OOM no");
  }

  @Test
  void shouldDrawKeysUniformly() {
    int[] drawn = draw(KeyDraw.uniform(10, new SplittableRandom(SEED)), 10);
    for (int count : drawn) {
      assertThat(count).as("seed %d", SEED).isBetween(9_500, 10_500);
    }
  }

  @Test
  void shouldDrawKeysFromAZipfDistribution() {
    int[] drawn = draw(KeyDraw.zipf(1000, new SplittableRandom(SEED)), 1000);
    Arrays.sort(drawn);
    // In a Zipf distribution over 1,000 keys with exponent 0.99, the hottest key gets about 13 % of
    // the 100,000 draws. The second hottest gets about half as many.
    assertThat(drawn[999]).as("seed %d", SEED).isBetween(12_000, 14_500);
    assertThat(drawn[998]).as("seed %d", SEED).isBetween(5_800, 7_500);
  }

  private static int[] draw(KeyDraw keys, int among) {
    int[] drawn = new int[among];
    for (int i = 0; i < 100_000; i++) {
      drawn[(int) keys.next()]++;
    }
    return drawn;
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.US_ASCII.decode(bytes.duplicate()).toString();
  }
}
