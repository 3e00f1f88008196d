package dev.millrace.engine.part;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Replicates plugin state as the argument of a PING in the replication stream. Redis replicas and
 * AOF readers ignore such a PING (decision 0031). The argument starts with a tag that identifies
 * the kind of state. Use {@code Replication.ping} to send it.
 */
public final class TaggedPing {
  private final byte[] tag;

  public TaggedPing(String tag) {
    this.tag = tag.getBytes(StandardCharsets.US_ASCII);
  }

  /**
   * Wraps the PING handler, for {@link ServerPart#around}. The receiver gets each PING with this
   * tag from the master or the AOF. PINGs from clients never reach it.
   */
  public CommandHandler around(CommandHandler ping, Consumer<Call> receiver) {
    return call -> {
      if (call.argc() == 2
          && call.client().isMasterOrInternal()
          && call.length(1) > tag.length
          && Memory.equalAscii(call.address(1), tag.length, tag)) {
        receiver.accept(call);
      }
      ping.run(call);
    };
  }
}
