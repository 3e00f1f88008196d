package dev.millrace.tools.undo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the manual promises of an undo, given the writes that the clients saw succeed. */
final class UndoModel {
  static final String PATTERN = "user:*";
  static final Set<String> JOB_COMMANDS =
      Set.of("SET", "HSET", "DEL", "RENAME", "MOVE", "PEXPIREAT", "FLUSHDB");
  static final String ABSENT = "none";

  record ModelKey(int database, String name) {}

  /** A command that has changed these keys. A move's source comes first. */
  record Write(String command, List<ModelKey> keys) {}

  /** A transaction, a script or a command, and the values of its keys before it. */
  record Unit(boolean isInPeriod, List<Write> writes, Map<ModelKey, String> before) {
    boolean selects(Write write) {
      return isInPeriod
          && JOB_COMMANDS.contains(write.command)
          && write.keys.stream().anyMatch(UndoModel::matches);
    }
  }

  private record Move(ModelKey from, ModelKey to) {}

  private final Map<ModelKey, String> before = new HashMap<>();
  private final Set<ModelKey> conflicts = new HashSet<>();
  private final List<Move> moves = new ArrayList<>();

  UndoModel(List<Unit> units, boolean repeats) {
    Set<ModelKey> named = new HashSet<>();
    for (Unit unit : units) {
      unit.writes.stream()
          .filter(write -> unit.selects(write) && !write.command.equals("FLUSHDB"))
          .forEach(write -> named.addAll(write.keys));
    }
    for (Unit unit : units) {
      Set<ModelKey> earlier = Set.copyOf(before.keySet());
      for (Write write : unit.writes.stream().filter(unit::selects).toList()) {
        for (ModelKey key : write.keys) {
          String value = unit.before.getOrDefault(key, ABSENT);
          if (!write.command.equals("FLUSHDB")
              || (!value.equals(ABSENT) && (matches(key) || named.contains(key)))) {
            before.putIfAbsent(key, value);
          }
          if (earlier.contains(key) && !repeats) {
            conflicts.add(key);
          }
        }
        if (write.command.equals("RENAME") || write.command.equals("MOVE")) {
          moves.add(new Move(write.keys.getFirst(), write.keys.getLast()));
        }
      }
      unit.writes.stream()
          .filter(write -> !unit.selects(write))
          .flatMap(write -> write.keys.stream())
          .filter(before::containsKey)
          .forEach(conflicts::add);
    }
  }

  private static boolean matches(ModelKey key) {
    return key.name.startsWith("user:");
  }

  /** Checks the keys after an undo without {@code --overwrite}. */
  void check(Map<ModelKey, String> atStart, Map<ModelKey, String> now) {
    Set<ModelKey> tied = new HashSet<>(conflicts);
    for (int i = 0; i < moves.size(); i++) {
      moves.stream().filter(move -> tied.contains(move.from)).forEach(move -> tied.add(move.to));
    }
    atStart.forEach((key, value) -> {
      if (!before.containsKey(key) || conflicts.contains(key)) {
        assertThat(now.get(key)).as("%s is left alone", key).isEqualTo(value);
      } else if (tied.contains(key)) {
        assertThat(now.get(key)).as("%s", key).isIn(value, before.get(key));
      } else {
        assertThat(now.get(key)).as("%s is put back", key).isEqualTo(before.get(key));
      }
    });
    for (Move move : moves) {
      if (!ABSENT.equals(before.get(move.from)) && !isPutBack(move.from, now)) {
        assertThat(now.get(move.to)).as("%s keeps the data", move).isEqualTo(atStart.get(move.to));
      }
    }
    assertThat(conflicts).isNotEmpty();
    assertThat(now).as("the seed has something to undo").isNotEqualTo(atStart);
  }

  private boolean isPutBack(ModelKey key, Map<ModelKey, String> now) {
    return now.getOrDefault(key, ABSENT).equals(before.get(key));
  }

  /** Checks the keys after {@code --overwrite}. */
  void checkOverwritten(Map<ModelKey, String> atStart, Map<ModelKey, String> now) {
    atStart.forEach((key, value) -> {
      boolean isMoved = moves.stream().anyMatch(move -> List.of(move.from, move.to).contains(key));
      if (conflicts.contains(key) && !matches(key) && !isMoved) {
        assertThat(now.get(key)).as("%s was not asked for", key).isEqualTo(value);
      } else if (ABSENT.equals(before.get(key)) && conflicts.contains(key)) {
        // It stays if it was deleted and created again, because it then has nothing of the job.
        assertThat(now.get(key)).as("%s", key).isIn(ABSENT, value);
      } else {
        assertThat(now.get(key)).as("%s", key).isEqualTo(before.getOrDefault(key, value));
      }
    });
  }
}
