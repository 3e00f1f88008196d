package dev.millrace.engine.simulation.pipelines;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.command.RunState;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.pipeline.Share;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Makes a server's commands and background work take virtual time, and records the {@link
 * Situation}s of its clients. Without that time no round would defer a command, and no task would
 * be owed time.
 */
final class BusyServer {
  private static final int UNREAD_BYTES_MAX = 128 << 10;

  private final World world;
  private final Insight server;
  private final Role role;
  private final Set<Situation> reached;
  private final Draw draw;
  private final int commandsPerSlowOne;
  private final Map<Long, RunState> previous = new HashMap<>();
  private final Set<Long> unblockedInOwedTime = new HashSet<>();
  private boolean taskHasWork;

  BusyServer(World world, Insight server, Role role, Set<Situation> reached, Draw draw) {
    this.world = world;
    this.server = server;
    this.role = role;
    this.reached = reached;
    this.draw = draw;
    commandsPerSlowOne = draw.logUniform(4, 40);
  }

  void attach() {
    server.duringCommand(this::takeTime);
    server.addTask(this::step, Share.of(draw.between(1, 5) / 10.0));
    server.limitUnreadReplies(UNREAD_BYTES_MAX);
    server.afterRound(this::observe);
  }

  private void takeTime() {
    world.sleep(
        draw.oneIn(commandsPerSlowOne)
            ? draw.millis(5, 30)
            : Duration.ofNanos(draw.logUniform(1_000, 200_000)));
  }

  /** A task that has work for some hundred steps, and then rests for some rounds. */
  private boolean step(long nowMillis) {
    if (taskHasWork) {
      world.sleep(Duration.ofNanos(Slice.STEP_NANOS));
    }
    taskHasWork ^= draw.oneIn(taskHasWork ? 300 : 30);
    return taskHasWork;
  }

  private void observe() {
    for (Client client : server.clients().all()) {
      RunState state = client.runState();
      RunState before = previous.put(client.id(), state);
      if (before == RunState.BLOCKED && state != before && !server.isClientsTurn()) {
        reached.add(Situation.WAIT_ENDS_IN_OWED_TIME);
        unblockedInOwedTime.add(client.id());
      } else if (server.isClientsTurn() && unblockedInOwedTime.remove(client.id())) {
        addIf(before == RunState.IDLE && state == RunState.DEFERRED, Situation.NEXT_BATCH_DEFERRED);
      }
      if (state == RunState.DEFERRED) {
        reached.add(Situation.DEFERRED);
        addIf(
            before == RunState.BLOCKED || before == RunState.RELEASED,
            Situation.DEFERRED_AFTER_WAIT);
      }
      if (hasRequestsBehind(client)) {
        observeWait(client);
      }
    }
  }

  private static boolean hasRequestsBehind(Client client) {
    RequestBatch batch = client.batch();
    Connection connection = Objects.requireNonNull(client.connection());
    int waiting = client.nextCommand() + (client.isBlocked() ? 0 : 1);
    return connection.inputBytes() > 0 || (batch != null && waiting < batch.count());
  }

  private void observeWait(Client client) {
    addIf(client.unsent().held() > 0, role == Role.LEADER ? Situation.COMMIT : Situation.FSYNC);
    addIf(client.runState() == RunState.UNREAD_REPLIES, Situation.UNREAD_REPLIES);
    if (client.blocker() instanceof KeyWait) {
      reached.add(role == Role.REPLICA ? Situation.BLOCKED_ON_REPLICA : Situation.BLOCKED_ON_KEYS);
    } else if (client.isBlocked()) {
      String command = Objects.requireNonNull(client.lastCommand()).name();
      addIf(command.equals("wait"), Situation.WAIT);
      addIf(command.equals("waitaof"), Situation.WAITAOF);
    } else if (client.runState() == RunState.PAUSED) {
      Pauses pauses = server.clients().pauses();
      if (pauses.isPaused(server.core().clock().getAsLong())) {
        reached.add(Situation.CLIENT_PAUSE);
      } else {
        reached.add(pauses.migratingKeys().any() ? Situation.MIGRATING_KEY : Situation.SLOW_DISK);
      }
    }
  }

  private void addIf(boolean holds, Situation situation) {
    if (holds) {
      reached.add(situation);
    }
  }
}
