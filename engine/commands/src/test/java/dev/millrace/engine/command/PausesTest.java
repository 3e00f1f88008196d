package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Pauses.Held;
import dev.millrace.engine.command.Pauses.Holder;
import dev.millrace.engine.command.Pauses.Reason;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the reasons for pausing a command, and when paused clients resume. */
class PausesTest {
  private static final Command GET = command("get", CommandFlag.READONLY);
  private static final Command SET = command("set", CommandFlag.WRITE);
  private static final Command PUBLISH =
      command("publish", CommandFlag.PUBSUB, CommandFlag.MAY_REPLICATE);

  private final ReplyPool pool = new ReplyPool();
  private final Clients clients = new Clients();
  private final Pauses pauses = clients.pauses();
  private final Client client = new Client(1, null, new ReplyWriter(pool, new DroppedReplies()), 0);

  private static Command command(String name, CommandFlag... flags) {
    return Command.named(name).arity(1).flags(flags).handledBy(_ -> {}).build();
  }

  private Reason reason(Command command, long nowMillis) {
    return pauses.of(client, new Request(), command, nowMillis);
  }

  private void pauseClient() {
    client.runState(RunState.RUNNING);
    clients.scheduler().suspend(client, RunState.PAUSED);
  }

  @AfterEach
  void close() {
    pool.close();
  }

  @Test
  void aSecondClientPauseShouldNeverWeakenTheFirst() {
    pauses.pause(500, true, 0);
    assertThat(reason(GET, 100)).isEqualTo(Reason.NONE);
    assertThat(reason(SET, 100)).isEqualTo(Reason.CLIENT_PAUSE);
    pauses.pause(300, false, 100);
    pauses.pause(200, true, 100);
    assertThat(reason(GET, 499)).isEqualTo(Reason.CLIENT_PAUSE);

    pauseClient();
    pauses.expire(499);
    assertThat(clients.scheduler().hasReleased()).isFalse();
    pauses.expire(500);
    assertThat(clients.scheduler().startReleased()).isSameAs(client);
    assertThat(reason(SET, 500)).isEqualTo(Reason.NONE);
  }

  @Test
  void anExpiredPauseShouldBeLiftedBeforeTheNextCommandRuns() {
    List<Boolean> paused = new ArrayList<>();
    pauses.onPause(paused::add);
    pauses.pause(500, true, 0);

    assertThat(reason(SET, 500)).isEqualTo(Reason.NONE);

    assertThat(paused).containsExactly(true, false);
  }

  @Test
  void writesShouldWaitUntilEveryPauseIsLifted() {
    List<String> done = new ArrayList<>();
    pauses.holdWrites(Holder.CLUSTER, true);
    pauses.holdWrites(Holder.SHUTDOWN, true);
    pauses.whenUnpaused(() -> done.add("work"));
    pauses.unpause();
    assertThat(reason(SET, 0)).isEqualTo(Reason.SHUTDOWN);
    assertThat(reason(GET, 0)).isEqualTo(Reason.NONE);
    pauses.holdWrites(Holder.SHUTDOWN, false);
    assertThat(reason(SET, 0)).isEqualTo(Reason.FAILOVER);
    assertThat(done).isEmpty();
    pauses.holdWrites(Holder.CLUSTER, false);
    assertThat(done).containsExactly("work");
  }

  @Test
  void diskBackpressureShouldDelayWritesButNotBeReportedAsAPause() {
    pauses.forDisk(Held.ALL_WRITES);
    assertThat(reason(PUBLISH, 0)).isEqualTo(Reason.DISK);
    assertThat(pauses.isPaused(0)).isFalse();
    pauseClient();

    pauses.forDisk(Held.DATA_WRITES);
    assertThat(clients.scheduler().startReleased()).isSameAs(client);
    assertThat(reason(PUBLISH, 0)).isEqualTo(Reason.NONE);
    assertThat(reason(SET, 0)).isEqualTo(Reason.DISK);
  }

  @Test
  void aReplicaConnectionShouldNeverBePaused() {
    pauses.pause(500, false, 0);
    client.replyMode(Client.ReplyMode.STREAM);
    assertThat(reason(SET, 0)).isEqualTo(Reason.NONE);
  }
}
