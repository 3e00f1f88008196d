package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A dataset with the plugin and without a server. */
final class Store implements AutoCloseable {
  final CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1, new BloomPlugin());

  /**
   * Runs commands that are separated by semicolons. Returns the last reply, without its lengths and
   * with spaces for line ends.
   */
  String run(String commands) {
    String reply = "";
    for (String command : commands.split(";", -1)) {
      reply = runner.wire((Object[]) command.split(" ", -1));
    }
    return reply.replaceAll("[$*]\\d+\r\n", "").replace("\r\n", " ").strip();
  }

  byte[] dump(String key) {
    String reply = runner.wire("DUMP", key);
    return reply
        .substring(reply.indexOf('\n') + 1, reply.length() - 2)
        .getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Applies what another dataset has propagated since the last call. */
  void follow(Store master) {
    runner.client().masterOrInternal(true);
    for (List<String> effect : master.runner.takeStreamArguments()) {
      Object[] command =
          effect.stream().skip(1).map(each -> each.getBytes(StandardCharsets.ISO_8859_1)).toArray();
      assertThat(runner.wire(command)).as("%s", effect).doesNotStartWith("-");
    }
    runner.client().masterOrInternal(false);
  }

  @Override
  public void close() {
    runner.close();
  }
}
