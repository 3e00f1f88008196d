package dev.millrace.engine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RequestSpoolTest {
  private final Request request = new Request();

  @Test
  void shouldReturnFramedAndUnframedCommandsOfAnySizeAlsoAfterClear() {
    SplittableRandom random = new SplittableRandom(1);
    try (RequestSpool spool = new RequestSpool()) {
      for (int round = 0; round < 40; round++) {
        List<String> added = new ArrayList<>();
        for (int left = random.nextInt(5); left > 0; left--) {
          byte[] value = new byte[random.nextInt(random.nextInt(4) == 0 ? 2 << 20 : 10)];
          random.nextBytes(value);
          added.add(add(spool, value, random.nextBoolean()));
        }
        assertThat(spool.count()).isEqualTo(added.size());
        for (int i = 0; i < 2 * added.size(); i++) {
          spool.select(i % added.size(), request);
          assertThat(describe()).isEqualTo(added.get(i % added.size()));
        }
        spool.clear();
      }
    }
  }

  private String add(RequestSpool spool, byte[] value, boolean isFramed) {
    CommandLookup lookup = (_, _) -> () -> 1;
    try (RequestBuffer buffer = new RequestBuffer()) {
      if (isFramed) {
        byte[] wire = CommandRunner.encode("C", value);
        buffer.append(wire, 0, wire.length);
        new RequestDecoder(lookup, new RequestLimits()).decode(buffer, 1);
      } else {
        buffer.add(lookup, new byte[] {'C'}, value);
      }
      buffer.select(0, request);
      spool.add(request);
      return describe();
    }
  }

  private String describe() {
    return "%s %d %d %d %d"
        .formatted(
            request.text(0),
            request.argc(),
            Arrays.hashCode(request.bytes(1)),
            request.wireLength(),
            request.keyHash());
  }
}
