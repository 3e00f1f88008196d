package dev.millrace.engine.following;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.pipeline.Gatekeeper.Context;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which commands are rejected on a replica, and on any server during loading. */
class RoleGuardTest {
  private static final Command SET = command("set", CommandFlag.WRITE);
  private static final Command GET = command("get", CommandFlag.READONLY);
  private static final Command INFO = command("info", CommandFlag.STALE, CommandFlag.LOADING);
  private static final Command SAVE = command("save", CommandFlag.NO_ASYNC_LOADING);

  private final Config config = new Config();

  private final Loading loading = new Loading();
  private final ReplicaCondition condition =
      new ReplicaCondition(loading, new DataAge(() -> 0, () -> 10));
  private final CurrentLink link = new CurrentLink(condition);
  private final RoleGuard guard = new RoleGuard(link, condition, loading, config.replication);

  private static Command command(String name, CommandFlag... flags) {
    return Command.named(name).arity(1).flags(flags).handledBy(call -> {}).build();
  }

  private String errorCode(Command command) {
    String refusal = guard.refusal(command, Context.TO_RUN);
    return refusal == null ? "" : refusal.split(" ", 2)[0];
  }

  @Test
  void shouldRefuseWritesOnAReadOnlyReplica() {
    assertThat(errorCode(SET)).isEmpty();
    link.set(FollowerParts.newLink());
    assertThat(errorCode(SET)).isEqualTo("READONLY");
    assertThat(errorCode(GET)).isEmpty();
    config.replication.replicaReadOnly.value(false);
    assertThat(errorCode(SET)).isEmpty();
  }

  @Test
  void shouldRejectStaleReadsWhenServeStaleDataIsOff() {
    config.replication.replicaServeStaleData.value(false);
    assertThat(errorCode(GET)).as("a master's").isEmpty();
    link.set(FollowerParts.newLink());
    assertThat(errorCode(GET)).isEqualTo("MASTERDOWN");
    assertThat(errorCode(INFO)).isEmpty();
  }

  @Test
  void shouldRejectMostCommandsDuringABlockingLoad() {
    loading.begin(Loading.Kind.BLOCKING, 1, 0);
    assertThat(errorCode(GET)).isEqualTo("LOADING");
    assertThat(errorCode(INFO)).isEmpty();
    loading.begin(Loading.Kind.ASYNC, 1, 0);
    assertThat(errorCode(GET)).isEmpty();
    assertThat(errorCode(SAVE)).isEqualTo("LOADING");
    loading.end();
    assertThat(errorCode(SAVE)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"ASYNC,''", "FIRST_SYNC,''", "BLOCKING,LOADING"})
  void replicaofIsRefusedOnlyDuringABlockingLoad(Loading.Kind kind, String expected) {
    Command replicaOf =
        Command.named("replicaof")
            .arity(1)
            .flags(CommandFlag.NO_ASYNC_LOADING)
            .traits(Trait.CHANGES_ROLE)
            .handledBy(call -> {})
            .build();
    loading.begin(kind, 1, 0);

    assertThat(errorCode(replicaOf)).isEqualTo(expected);
    assertThat(replicaOf.isRefusedLike(SAVE)).as("EXEC checks each kind once").isFalse();
  }
}
