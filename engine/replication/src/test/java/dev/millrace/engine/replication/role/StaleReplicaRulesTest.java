package dev.millrace.engine.replication.role;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.attached.MinReplicas;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.Replicas;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how replica lag affects {@code min-replicas-to-write} and FAILOVER on a master. */
class StaleReplicaRulesTest {
  private final ReplicationSettings settings = new Config().replication;
  private final ReplyPool pool = new ReplyPool();
  private final Replicas replicas = new Replicas();
  private final Map<Replica, Long> lags = new HashMap<>();
  private final MinReplicas minimum = new MinReplicas(replicas, this::lag, settings);
  private final HandoverRule handover =
      new HandoverRule(this::lag, settings.replicaMaxStaleness::value);

  @AfterEach
  void close() {
    pool.close();
  }

  private long lag(Replica replica) {
    return lags.getOrDefault(replica, 0L);
  }

  private Replica attach(long lagMillis) {
    Replica replica =
        replicas.of(new Client(1, null, new ReplyWriter(pool, new DroppedReplies()), 0));
    replica.options().announcedAddress("10.0.0.7");
    replica.options().listeningPort(6379 + lags.size());
    replica.enter(Replica.State.ONLINE);
    replicas.attach(replica);
    lags.put(replica, lagMillis);
    return replica;
  }

  @Test
  void aLaggingReplicaDoesNotCountForMinReplicas() {
    settings.minReplicasToWrite.value(1);
    Replica replica = attach(11_000);
    assertThat(minimum.refusal(0)).startsWith("NOREPLICAS");

    lags.put(replica, 10_999L);
    assertThat(minimum.refusal(0)).isNull();
    assertThat(minimum.refusal(10_001)).as("once it is silent").startsWith("NOREPLICAS");
  }

  @Test
  void aZeroStalenessLimitDisablesTheLagChecks() {
    settings.minReplicasToWrite.value(1);
    settings.replicaMaxStaleness.value(0);
    Replica replica = attach(3_600_000);

    assertThat(minimum.refusal(0)).isNull();
    assertThatCode(() -> handover.require(List.of(replica), Kind.PLANNED))
        .doesNotThrowAnyException();
  }

  @Test
  void aFailoverToAStaleReplicaRequiresForce() {
    List<Replica> stale = List.of(attach(53_000));

    assertThatThrownBy(() -> handover.require(stale, Kind.PLANNED))
        .isInstanceOfSatisfying(
            CommandError.class,
            error ->
                assertThat(error.reply())
                    .startsWith("ERR FAILOVER target replica is not ready")
                    .contains("53 s", "FAILOVER TO 10.0.0.7 6379 FORCE"));
    assertThatCode(() -> handover.require(stale, Kind.FORCED)).doesNotThrowAnyException();
  }

  @Test
  void evenAForcedFailoverRejectsATargetThatCannotAcceptWrites() {
    Replica full = attach(0);
    full.writable(false);

    assertThatThrownBy(() -> handover.require(List.of(full), Kind.FORCED))
        .isInstanceOf(CommandError.class);
  }

  @Test
  void aFailoverWithoutATargetNeedsOneHealthyReplica() {
    attach(53_000);
    attach(0);

    assertThatCode(() -> handover.require(replicas.attached(), Kind.PLANNED))
        .doesNotThrowAnyException();
  }
}
