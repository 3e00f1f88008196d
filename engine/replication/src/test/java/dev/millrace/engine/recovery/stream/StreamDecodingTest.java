package dev.millrace.engine.recovery.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.snapshot.WorkAhead;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class StreamDecodingTest {
  private static final long SEED = Long.getLong("millrace.seed", 1);

  private String failure = "";

  private static String command(String... arguments) {
    StringBuilder text = new StringBuilder("*" + arguments.length + "\r\n");
    for (String argument : arguments) {
      text.append('$').append(argument.length()).append("\r\n").append(argument).append("\r\n");
    }
    return text.toString();
  }

  /**
   * Decodes the input and returns the last argument of each command. A worker thread does the
   * decoding, at most two chunks ahead of the caller.
   */
  private List<String> decoded(String stream) throws IOException {
    List<String> found = new ArrayList<>();
    byte[] bytes = stream.getBytes(StandardCharsets.ISO_8859_1);
    Request request = new Request();
    try (Region region = new Region(Math.max(1, bytes.length));
        StreamBatch one = new StreamBatch();
        StreamBatch other = new StreamBatch()) {
      Memory.put(region.address(), bytes, 0, bytes.length);
      StreamDecoding decoding =
          new StreamDecoding((name, length) -> null, 0, region.address(), bytes.length);
      try (WorkAhead<StreamBatch> ahead =
          new WorkAhead<>(Environment.SYSTEM, "test", List.of(one, other), decoding)) {
        for (StreamBatch p = ahead.take(() -> {}); p != null; p = ahead.take(() -> {})) {
          for (int i = 0; i < p.count(); i++) {
            p.select(i, request);
            found.add(request.text(request.argc() - 1));
          }
          ahead.recycle(p);
        }
      } catch (NoCommandException e) {
        failure = String.valueOf(e.getMessage());
      }
      one.clear();
      other.clear();
    }
    return found;
  }

  @Test
  void shouldDecodeCommandsOfAnyLengthInOrder() throws IOException {
    SplittableRandom random = new SplittableRandom(SEED);
    StringBuilder stream = new StringBuilder();
    List<String> last = new ArrayList<>();
    for (int i = 0; i < 3000; i++) {
      int length = i % 700 == 5 ? random.nextInt(5 << 20) : random.nextInt(60);
      String value = i + "v".repeat(length);
      stream.append(i % 100 == 7 ? "*0\r\n" : "").append(command("SET", "k", value));
      last.add(value);
    }
    assertThat(decoded(stream.toString())).as("seed %d", SEED).isEqualTo(last);
    assertThat(failure).isEmpty();
    assertThat(decoded("")).isEmpty();
  }

  @Test
  void shouldReportThePositionOfTruncatedOrMalformedInput() throws IOException {
    String whole = command("SET", "k", "v");
    assertThat(decoded(whole + "*1\r\n$4\r\nPI")).containsExactly("v");
    assertThat(failure).contains("offset " + whole.length(), "middle of a command");
    assertThat(decoded(whole + "*1\r\n!\r\n")).isEmpty();
    assertThat(failure).contains("offset 0");
  }

  @Test
  void shouldRethrowAWorkerFailureAfterDeliveringEarlierChunks() throws IOException {
    IOException broken = new IOException("broken");
    int[] calls = new int[1];
    WorkAhead.Producer<Object> work =
        holder -> {
          if (++calls[0] == 3) {
            throw broken;
          }
          return true;
        };
    try (WorkAhead<Object> ahead =
        new WorkAhead<>(Environment.SYSTEM, "test", List.of(1, 2, 3), work)) {
      assertThat(ahead.take(() -> {})).isNotNull();
      assertThat(ahead.take(() -> {})).isNotNull();
      assertThatThrownBy(() -> ahead.take(() -> {})).isSameAs(broken);
    }
  }

  @Test
  void shouldDecodeCommandsBeyondTheDefaultLimitOfAClient() throws NoCommandException {
    int valueBytes = 1_500_000_000;
    byte[] header =
        ("*2\r\n$1\r\nC\r\n$" + valueBytes + "\r\n").getBytes(StandardCharsets.US_ASCII);
    long commandBytes = header.length + valueBytes + 2L;
    // The values' pages are never touched.
    try (Region stream = new Region(2 * commandBytes);
        StreamBatch batch = new StreamBatch()) {
      for (long at = stream.address(); at < stream.address() + stream.bytes(); at += commandBytes) {
        Memory.put(at, header, 0, header.length);
        Memory.put(at + commandBytes - 2, header, header.length - 2, 2);
      }
      StreamDecoding decoding =
          new StreamDecoding((_, _) -> null, 0, stream.address(), stream.bytes());
      for (int i = 0; i < 2; i++) {
        assertThat(decoding.fill(batch)).isTrue();
        assertThat(batch.bytes()).isEqualTo(commandBytes);
      }
    }
  }
}
