package dev.millrace.engine.plugin;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Replicates plugin state as the argument of a PING in the replication stream. Redis replicas and
 * AOF readers ignore such a PING (decision 0031). The argument starts with a tag that identifies
 * the kind of state. Use {@code ReplicaLinks.ping} to send it.
 */
public final class TaggedPing {
  private final byte[] tag;

  public TaggedPing(String tag) {
    this.tag = tag.getBytes(StandardCharsets.US_ASCII);
  }

  /**
   * Returns a PING handler for {@link Plugin#around} that also passes tagged PINGs to a callback.
   *
   * @param receiver called for each PING that has this tag and comes from the master or the AOF;
   *     never called for a client's PING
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
