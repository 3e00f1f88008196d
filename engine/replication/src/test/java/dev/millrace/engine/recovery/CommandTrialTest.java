package dev.millrace.engine.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how a replica detects an unsupported command from its master before applying the command.
 */
class CommandTrialTest {
  private static final PluginCommands NO_PLUGINS = _ -> _ -> {};

  private final Config config = new Config();
  private final PastDataset served = new PastDataset(config, NO_PLUGINS, EvictionPolicy.NOEVICTION);
  private final CommandTrial trial = new CommandTrial(Environment.SYSTEM, config, NO_PLUGINS);

  @AfterEach
  void close() {
    trial.close();
    served.close();
  }

  private @Nullable String unsupported(String line) {
    return withRequest(line, trial::unsupported);
  }

  /**
   * Runs the command on the replica's real dataset, and describes the outcome. Returns "done" if
   * the command succeeds, "goes on" for an error that a replica tolerates, and "stops" for an error
   * that stops replication.
   */
  private String apply(Request request) {
    Command command =
        ((Command) Objects.requireNonNull(request.command())).resolveSubcommand(request);
    Dataset dataset = served.dataset();
    dataset.call.begin(dataset.internal, request, command, dataset.clock.getAsLong());
    try {
      Objects.requireNonNull(command.handler()).run(dataset.call);
      return "done";
    } catch (CommandError e) {
      return Unsupported.byError(command, e) == null ? "goes on" : "stops";
    } finally {
      dataset.effects.truncate(0);
      dataset.internal.reply().truncate(0);
    }
  }

  private @Nullable String withRequest(String line, Function<Request, @Nullable String> action) {
    try (RequestBuffer buffer = new RequestBuffer()) {
      buffer.add(
          served.commands(),
          Stream.of(line.split(" "))
              .map(word -> word.getBytes(StandardCharsets.US_ASCII))
              .toArray(byte[][]::new));
      Request request = new Request();
      buffer.select(0, request);
      return action.apply(request);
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
        "MOVE a 1 FUTURE",
        "BITOP NAND d a b",
        "ZUNIONSTORE u 1 z AGGREGATE MEAN",
        "HSETEX h FIELDS 1 f v UNTIL 5",
        "GEOSEARCHSTORE d g BYLINE 3 0 0 0 1 1 1",
        "RESTORE k 0 payload"
      })
  void shouldReportCommandsOfANewerRedisOrValkeyAsUnsupported(String line) {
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
        "COPY a a DB 0",
        "MOVE a 0 REPLACE",
        "RENAME a b",
        "REPLCONF GETACK *"
      })
  void shouldAcceptSupportedCommandsOnMissingKeys(String line) {
    assertThat(unsupported(line)).isNull();
    assertThat(unsupported(line)).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "SET k text, INCRBY k 1, goes on",
    "SET k 1, INCRBY k text, stops",
    "SET k text, INCRBYFLOAT k 1, goes on",
    "SET k 1, INCRBYFLOAT k text, stops",
    "SET k 9223372036854775807, INCR k, goes on",
    "SET k text, LPUSH k a, goes on",
    "HSET k f text, HINCRBY k f 1, goes on",
    "RPUSH k a, LSET k 5 b, goes on",
    "XADD k 5-0 f v, XADD k 4-0 f v, goes on",
    "XADD k 5-0 f v, XGROUP SETID k missing 0, goes on",
    "SET k 1, MOVE k 99, stops"
  })
  void l5_aFailedCommandShouldStopReplicationOnlyIfItsArgumentsAreInvalid(
      String before, String write, String outcome) {
    assertThat(withRequest(before, this::apply)).isEqualTo("done");
    assertThat(withRequest(write, this::apply)).isEqualTo(outcome);
  }

  @ParameterizedTest
  @ValueSource(strings = {"BITFIELD k SET u8 4000000000 1 FUTURE", "XCLAIM s g c 0 1-1 FUTURE"})
  void someUnknownOptionsCannotBeDetectedBeforeTheCommandIsApplied(String line) {
    assertThat(unsupported(line)).isNull();
  }
}
