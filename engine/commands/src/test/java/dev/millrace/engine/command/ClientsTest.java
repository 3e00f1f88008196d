package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.SpareRegions;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClientsTest {
  private final ReplyPool pool = new ReplyPool();
  private final Clients clients = new Clients();
  private final ClientScheduler scheduler = clients.scheduler();
  private final SpareRegions spares = new SpareRegions();
  private final RequestBatch batch = new RequestBatch(spares);
  private final List<String> events = new ArrayList<>();

  @AfterEach
  void close() {
    batch.close();
    spares.close();
    pool.close();
  }

  /** Returns a running client with one more command to run. */
  private Client connect() {
    Client client =
        new Client(clients.nextId(), null, new ReplyWriter(pool, new DroppedReplies()), 0);
    clients.add(client);
    batch.add((_, _) -> null, "PING".getBytes(StandardCharsets.US_ASCII));
    scheduler.start(client, batch);
    return client;
  }

  private Blocker blocker(String name) {
    return new Blocker() {
      @Override
      public void timedOut(Client client) {
        events.add(name + " timed out");
      }

      @Override
      public void abandoned(Client client) {
        events.add(name + " abandoned");
      }
    };
  }

  @Test
  void shouldTimeOutBlockedClientsInDeadlineOrder() {
    Client late = connect();
    Client early = connect();
    Client never = connect();
    clients.block(late, blocker("late"), 200);
    clients.block(early, blocker("early"), 100);
    clients.block(never, blocker("never"), 0);
    clients.expireBlocked(99);
    assertThat(events).isEmpty();
    clients.expireBlocked(250);
    assertThat(events)
        .containsExactly("early timed out", "early abandoned", "late timed out", "late abandoned");
    assertThat(clients.blockedCount()).isEqualTo(1);
    assertThat(scheduler.startReleased()).isSameAs(early);
    assertThat(scheduler.startReleased()).isSameAs(late);
    assertThat(scheduler.startReleased()).isNull();
  }

  @Test
  void shouldDropTheDeadlineOfAnUnblockedClient() {
    Client client = connect();
    clients.block(client, blocker("first"), 100);
    clients.unblock(client, 0);
    scheduler.startReleased();
    clients.block(client, blocker("second"), 300);
    clients.expireBlocked(200);
    assertThat(events).isEmpty();
    clients.expireBlocked(300);
    assertThat(events).containsExactly("second timed out", "second abandoned");
  }

  @Test
  void removingABlockedClientShouldCancelTheWait() {
    Client client = connect();
    clients.block(client, blocker("gone"), 100);
    clients.remove(client);
    clients.expireBlocked(1000);
    assertThat(events).containsExactly("gone abandoned");
    assertThat(clients.blockedCount()).isZero();
    assertThat(clients.byId(client.id())).isNull();
  }

  @Test
  void aClientWhoseLastCommandWasBlockedShouldJoinNoQueue() {
    Client client = connect();
    client.nextCommand(batch.count());
    clients.block(client, blocker("last"), 0);
    clients.unblock(client, 0);
    assertThat(scheduler.hasReleased()).isFalse();
    assertThat(scheduler.takeFinished(client)).isSameAs(batch);
    assertThat(client.runState()).isEqualTo(RunState.IDLE);
  }

  @Test
  void aQueuedClientShouldKeepItsBatchEvenIfItIsClosing() {
    Client client = connect();
    scheduler.deferLast(client);
    client.closeAfterReply();
    assertThat(scheduler.takeFinished(client)).isNull();
    assertThat(scheduler.startDeferred()).isSameAs(client);
  }

  @Test
  void aDisconnectedClientShouldLeaveEveryQueue() {
    Client deferred = connect();
    Client paused = connect();
    Client released = connect();
    scheduler.deferLast(deferred);
    scheduler.suspend(paused, RunState.PAUSED);
    scheduler.suspend(released, RunState.PREPARING);
    scheduler.release(released, RunState.PREPARING);
    List.of(deferred, paused, released).forEach(clients::remove);
    assertThat(clients.blockedCount()).isZero();
    assertThat(scheduler.startDeferred()).isNull();
    assertThat(scheduler.startReleased()).isNull();
    assertThat(scheduler.start(deferred, batch)).isFalse();
  }

  @Test
  void aClientThatIsUnblockedTwiceShouldBeClosed() {
    Client client = connect();
    clients.block(client, blocker("once"), 0);
    clients.unblock(client, 0);
    clients.unblock(client, 0);
    assertThat(client.isKilled()).isTrue();
    assertThat(clients.blockedCount()).isZero();
  }

  @Test
  void aBlockedClientShouldBeClosedRatherThanRunAnotherBatch() {
    Client client = connect();
    clients.block(client, blocker("first"), 0);
    assertThat(scheduler.start(client, batch)).isFalse();
    assertThat(client.isKilled()).isTrue();
  }
}
