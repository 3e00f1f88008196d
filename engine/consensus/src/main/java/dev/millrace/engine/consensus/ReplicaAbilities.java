package dev.millrace.engine.consensus;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.consensus.member.Profile;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.plugin.PluginContext;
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
 * Makes the leader refuse a write if an in-sync replica runs a release that is too old to apply it.
 * Such a write would stop the replica. With {@code min-replicas-to-write}, that would block all
 * writes.
 *
 * <p>Each node announces its "abilities": the names of its write commands and module types.
 * Comparing these names detects new commands and types, but not a new option of an existing
 * command. So a release that extends a command must propagate it in the old form.
 *
 * <p>Owned by: executor thread.
 */
final class ReplicaAbilities {
  private static final String TYPE = "type:";
  private static final int PAYLOAD_ARGUMENT = 3;

  private final Supplier<Set<String>> findOwn;
  private Set<String> own = Set.of();
  private Map<String, Profile> replicas = Map.of();

  /** The error message for each command or module type that some replica does not support. */
  private final Map<String, String> errors = new HashMap<>();

  /**
   * Starts with no replicas.
   *
   * @param findOwn lists this server's write commands and module types; called lazily and only
   *     once, after all commands are declared
   */
  ReplicaAbilities(Supplier<Set<String>> findOwn) {
    this.findOwn = findOwn;
  }

  /** Returns the names of this server's write commands and module types. */
  static Set<String> of(PluginContext server) {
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

  /** Sets the replicas that must acknowledge writes, keyed by address. */
  void update(Map<String, Profile> awaited) {
    if (awaited.equals(replicas)) {
      return;
    }
    replicas = awaited;
    errors.clear();
    awaited.forEach((address, profile) -> {
      // A node is unknown until its handshake. Release 0.10.0 has all of today's abilities.
      Set<String> theirs = profile.abilities().isEmpty() ? own() : profile.abilities();
      for (String ability : own()) {
        if (!theirs.contains(ability)) {
          errors.putIfAbsent(ability, error(ability, address));
        }
      }
    });
  }

  private static String error(String ability, String address) {
    String what =
        ability.startsWith(TYPE)
            ? "values of type " + ability.substring(TYPE.length())
            : ability.replace('|', ' ').toUpperCase(Locale.ROOT);
    return "ERR The in-sync replica %s runs an earlier release, which cannot apply %s. Upgrade it first."
        .formatted(address, what);
  }

  /** Whether every replica supports all of this server's write commands and module types. */
  boolean areComplete() {
    return errors.isEmpty();
  }

  /**
   * Returns an error message if any replica does not support the command, otherwise null.
   *
   * @param command the full command name, including any subcommand
   */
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
