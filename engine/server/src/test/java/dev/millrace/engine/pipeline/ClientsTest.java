package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClientsTest {
  private final ReplyPool pool = new ReplyPool();
  private final Clients clients = new Clients();
  private final List<String> events = new ArrayList<>();

  @AfterEach
  void close() {
    pool.close();
  }

  private Client connect() {
    Client client =
        new Client(clients.nextId(), null, new ReplyWriter(pool, new DroppedReplies()), 0);
    clients.add(client);
    return client;
  }

  private Client.Blocker blocker(String name) {
    return new Client.Blocker() {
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
    assertThat(clients.pollRunnable()).isSameAs(early);
    assertThat(clients.pollRunnable()).isSameAs(late);
    assertThat(clients.pollRunnable()).isNull();
  }

  @Test
  void shouldDropTheDeadlineOfAnUnblockedClient() {
    Client client = connect();
    clients.block(client, blocker("first"), 100);
    clients.unblock(client, 0);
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
}
