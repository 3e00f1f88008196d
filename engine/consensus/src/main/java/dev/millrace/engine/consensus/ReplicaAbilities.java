package dev.millrace.engine.consensus;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.consensus.member.Profile;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ModuleType;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a leader from running a write that an in-sync replica of an earlier release could not
 * apply: that replica would stop, and with {@code min-replicas-to-write} all writes would.
 *
 * <p>A node's abilities are the names of its write commands and of its module types, so a later
 * release that adds one needs to declare nothing. One that extends a command propagates the earlier
 * form.
 *
 * <p>Owned by: executor thread.
 */
final class ReplicaAbilities {
  private static final String TYPE = "type:";
  private static final int PAYLOAD_ARGUMENT = 3;

  private final Supplier<Set<String>> findOwn;
  private Set<String> own = Set.of();
  private Map<String, Profile> replicas = Map.of();

  /** The error for each ability that a replica lacks. */
  private final Map<String, String> errors = new HashMap<>();

  /** Asks {@code findOwn} once, when all commands have been declared. */
  ReplicaAbilities(Supplier<Set<String>> findOwn) {
    this.findOwn = findOwn;
  }

  /** What this server can apply. */
  static Set<String> of(PartContext server) {
    Set<String> all = new HashSet<>(server.commands().writeCommands());
    for (int type = 0; type < Keyspace.TYPES; type++) {
      if (server.keyspace().valueType(type) instanceof ModuleType module) {
        all.add(TYPE + module.name());
      }
    }
    return all;
  }

  Set<String> own() {
    if (own.isEmpty()) {
      own = Set.copyOf(findOwn.get());
    }
    return own;
  }

  /** Sets the replicas that writes wait for, by their addresses. */
  void update(Map<String, Profile> awaited) {
    if (awaited.equals(replicas)) {
      return;
    }
    replicas = awaited;
    errors.clear();
    awaited.forEach((address, profile) -> {
      boolean isKnown = !profile.abilities().isEmpty();
      Set<String> theirs = isKnown ? profile.abilities() : EarlierReleases.OLDEST;
      for (String ability : own()) {
        if (!theirs.contains(ability)) {
          errors.putIfAbsent(ability, error(ability, address, isKnown));
        }
      }
    });
  }

  private static String error(String ability, String address, boolean isKnown) {
    String what =
        ability.startsWith(TYPE)
            ? "values of type " + ability.substring(TYPE.length())
            : ability.replace('|', ' ').toUpperCase(Locale.ROOT);
    return isKnown
        ? "ERR The in-sync replica "
            + address
            + " runs an earlier release, which cannot apply "
            + what
            + ". Upgrade it first."
        : "NOREPLICAS The in-sync replica "
            + address
            + " has not said yet whether it can apply "
            + what
            + ".";
  }

  /** Whether every replica can apply all that this server can. */
  boolean areComplete() {
    return errors.isEmpty();
  }

  /** Why a command of this full name may not run; null if it may. */
  @Nullable String refusal(String command) {
    return errors.get(command);
  }

  /** Throws if a replica could not apply this call. */
  void require(String command, Call call) {
    String error = refusal(command);
    if (error == null && command.startsWith("restore")) {
      String type = ModuleRdb.nameIn(call.address(PAYLOAD_ARGUMENT), call.length(PAYLOAD_ARGUMENT));
      error = type == null ? null : errors.get(TYPE + type);
    }
    if (error != null) {
      throw new CommandError(error);
    }
  }
}
