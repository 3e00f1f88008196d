package dev.millrace.engine.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a reader of the change stream can send the propagated trims to another server. */
class PropagatedTrimTest {
  @AutoClose private final CommandRunner source = new CommandRunner(RedisVersion.V8_8, 1);
  @AutoClose private final CommandRunner copy = new CommandRunner(RedisVersion.V8_8, 1);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "XADD s MAXLEN ~ 100 LIMIT 1000 * limit 1",
        "XADD s LIMIT 100 NOMKSTREAM MINID ~ 250 limit 0 999-1 f v",
        "XTRIM s MAXLEN ~ 10 LIMIT 100",
        "XTRIM s LIMIT 0 MINID ~ 250"
      })
  void aClientShouldBeAbleToReplayATrimWithALimit(String trim) {
    for (int i = 1; i <= 300; i++) {
      source.wire("XADD", "s", i, "f", "v");
    }
    source.wire((Object[]) trim.split(" ", -1));

    for (List<String> change : source.takeStreamArguments()) {
      assertThat(copy.wire(change.subList(1, change.size()).toArray())).doesNotStartWith("-");
    }
    assertThat(source.wire("XRANGE", "s", 1, 1)).isEqualTo("*0\r\n");
    assertThat(copy.wire("XRANGE", "s", "-", "+")).isEqualTo(source.wire("XRANGE", "s", "-", "+"));
  }
}
