package dev.millrace.engine.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which commands of a master are found to be unsupported before they are applied. */
class CommandTrialTest {
  private static final PluginCommands NO_PLUGINS = _ -> _ -> {};

  private final Config config = new Config();
  private final PastDataset served = new PastDataset(config, NO_PLUGINS, EvictionPolicy.NOEVICTION);
  private final CommandTrial trial = new CommandTrial(config, NO_PLUGINS);

  @AfterEach
  void close() {
    trial.close();
    served.close();
  }

  private @Nullable String unsupported(String line) {
    try (RequestBuffer buffer = new RequestBuffer()) {
      buffer.add(
          served.commands(),
          Stream.of(line.split(" "))
              .map(word -> word.getBytes(StandardCharsets.US_ASCII))
              .toArray(byte[][]::new));
      Request request = new Request();
      buffer.select(0, request);
      return trial.unsupported(request);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET k new IFGT old",
        "SET k",
        "ARSET a 0 v",
        "XGROUP NEW s g",
        "XADD x FUTURE 1-1 a 1",
        "XADD x FUTURE producer id 1-1 a 1",
        "XADD x MAXLEN = 5 FUTURE 1-1 a 1",
        "XTRIM x MAXLEN 1 FUTURE",
        "BITOP NAND d a b",
        "ZUNIONSTORE u 1 z AGGREGATE MEAN",
        "HSETEX h FIELDS 1 f v UNTIL 5",
        "GEOSEARCHSTORE d g BYLINE 3 0 0 0 1 1 1",
        "RESTORE k 0 payload"
      })
  void shouldNameACommandOfALaterRedisOrValkey(String line) {
    assertThat(unsupported(line)).contains("the command '" + line.substring(0, line.indexOf(' ')));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET k v PXAT 5",
        "XADD x MAXLEN = 5 1-1 a 1",
        "XGROUP CREATE s g 0 MKSTREAM ENTRIESREAD 0",
        "XGROUP SETID s g 1-1 ENTRIESREAD 1",
        "XCLAIM s g c 0 1-1 TIME 5 RETRYCOUNT 1 FORCE JUSTID LASTID 1-1",
        "XSETID s 1-1 ENTRIESADDED 1 MAXDELETEDID 0-0",
        "HSETEX h KEEPTTL FIELDS 1 f v",
        "COPY a b DB 99",
        "RENAME a b",
        "REPLCONF GETACK *"
      })
  void shouldPassACommandThatOnlyLacksItsDataEveryTime(String line) {
    assertThat(unsupported(line)).isNull();
    assertThat(unsupported(line)).isNull();
  }
}
