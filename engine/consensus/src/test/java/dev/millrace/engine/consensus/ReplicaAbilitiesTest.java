package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.member.Committed;
import dev.millrace.engine.consensus.member.Message;
import dev.millrace.engine.consensus.member.Profile;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplicaAbilitiesTest {
  private static final Set<String> OWN = Set.of("set", "json.set", "later|add", "type:ReJSON-RL");

  private final ReplicaAbilities abilities = new ReplicaAbilities(() -> OWN);

  private void setReplicaAbilities(Set<String> theirs) {
    abilities.update(Map.of("b:1", new Profile(100, "", theirs, "")));
  }

  @Test
  void shouldRejectACommandThatAnInSyncReplicaCannotApply() {
    setReplicaAbilities(Set.of("set"));
    assertThat(abilities.refusal("set")).isNull();
    assertThat(abilities.refusal("json.set"))
        .isEqualTo(
            "ERR The in-sync replica b:1 runs an earlier release, which cannot apply JSON.SET. Upgrade it first.");

    setReplicaAbilities(Set.of("set", "json.set"));
    assertThat(abilities.refusal("json.set")).isNull();
    assertThat(abilities.refusal("later|add")).contains("cannot apply LATER ADD");

    setReplicaAbilities(OWN);
    assertThat(abilities.areComplete()).isTrue();
  }

  @Test
  void shouldRefuseNothingBeforeAReplicasHandshake() {
    abilities.update(Map.of("b:1", Profile.UNKNOWN));

    assertThat(abilities.areComplete()).isTrue();
  }

  @Test
  void shouldParseHelloWithAndWithoutCapabilities() {
    Message hello =
        new Message.Hello(
            "g", 1, "a", "b", 2, "b:1", 500, Committed.NOTHING, new Profile(0, "", OWN, "west"));
    assertThat(Message.of(hello.text())).isEqualTo(hello);
    assertThat(Message.of("hello g 1 a b 2 b:1 500 0 0 100  "))
        .isEqualTo(Message.of("hello g 1 a b 2 b:1 500 0 0"))
        .isEqualTo(
            new Message.Hello("g", 1, "a", "b", 2, "b:1", 500, Committed.NOTHING, Profile.UNKNOWN));
  }
}
