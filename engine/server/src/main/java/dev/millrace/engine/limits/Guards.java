package dev.millrace.engine.limits;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.following.RoleGuard;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.replication.role.PromotedStandby;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checks that may reject a command, in order. The checks are separate fields instead of a
 * list, so that the JIT compiler can inline the calls. That matters because they run before every
 * command.
 */
final class Guards implements Gatekeeper {
  private final RoleGuard role;
  private final PromotedStandby standby;
  private final WriteGuard writes;
  private final MemoryGuard memory;
  private final HeapGuard heap;

  Guards(
      RoleGuard role,
      PromotedStandby standby,
      WriteGuard writes,
      MemoryGuard memory,
      HeapGuard heap) {
    this.role = role;
    this.standby = standby;
    this.writes = writes;
    this.memory = memory;
    this.heap = heap;
  }

  @Override
  public @Nullable String refusal(Command command, Context asked) {
    String refusal = role.refusal(command, asked);
    if (refusal != null || asked == Context.TO_REPEAT) {
      return refusal;
    }
    refusal = standby.refusal(command);
    if (refusal == null) {
      refusal = writes.refusal(command, asked);
    }
    if (refusal == null) {
      refusal = memory.refusal(command, asked);
    }
    return refusal != null ? refusal : heap.refusal(command, asked);
  }
}
