package dev.millrace.engine.command.sortedset;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.MOVABLEKEYS;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.config.RedisVersion;
import java.util.List;

/** COMMAND metadata for the commands that combine sorted sets. */
final class CombinationDeclarations {
  private CombinationDeclarations() {}

  static Command.Builder zunion(RedisVersion version) {
    return Command.named("zunion")
        .group("sorted-set")
        .since("6.2.0")
        .arity(-3)
        .flags(READONLY, MOVABLEKEYS)
        .categories("sortedset")
        .keys(counted(1, "RO", "access"))
        .summary("Merges sorted sets, combining their scores.")
        .complexity("O(N+M*log(M)) for N members in all and M in the result.")
        .arguments(
            Argument.of("numkeys", "integer"),
            Argument.key("key").multiple(),
            Argument.of("weight", "integer").after("WEIGHTS").optional().multiple(),
            aggregate(version),
            Argument.token("withscores", "WITHSCORES").optional());
  }

  static Command.Builder zinter(RedisVersion version) {
    return Command.named("zinter")
        .group("sorted-set")
        .since("6.2.0")
        .arity(-3)
        .flags(READONLY, MOVABLEKEYS)
        .categories("sortedset")
        .keys(counted(1, "RO", "access"))
        .summary("Returns the intersection of sorted sets, scores combined.")
        .complexity("O(N*K+M*log(M)) for N members in the smallest of K sets and M in the result.")
        .arguments(
            Argument.of("numkeys", "integer"),
            Argument.key("key").multiple(),
            Argument.of("weight", "integer").after("WEIGHTS").optional().multiple(),
            aggregate(version),
            Argument.token("withscores", "WITHSCORES").optional());
  }

  static Command.Builder zdiff() {
    return Command.named("zdiff")
        .group("sorted-set")
        .since("6.2.0")
        .arity(-3)
        .flags(READONLY, MOVABLEKEYS)
        .categories("sortedset")
        .keys(counted(1, "RO", "access"))
        .summary("Returns the members of the first sorted set that are in none of the others.")
        .complexity("O(L+M*log(M)) for L members in all and M in the result.")
        .arguments(
            Argument.of("numkeys", "integer"),
            Argument.key("key").multiple(),
            Argument.token("withscores", "WITHSCORES").optional());
  }

  static Command.Builder zunionstore(RedisVersion version) {
    return Command.named("zunionstore")
        .group("sorted-set")
        .since("2.0.0")
        .arity(-4)
        .flags(WRITE, DENYOOM, MOVABLEKEYS)
        .categories("sortedset")
        .keys(1, 1, 1, "OW", "update")
        .keys(counted(2, "RO", "access"))
        .summary("Merges sorted sets into a key, combining their scores.")
        .complexity("O(N+M*log(M)) for N members in all and M in the result.")
        .arguments(
            Argument.key("destination"),
            Argument.of("numkeys", "integer"),
            key("key", 1).multiple(),
            Argument.of("weight", "integer").after("WEIGHTS").optional().multiple(),
            aggregate(version));
  }

  static Command.Builder zinterstore(RedisVersion version) {
    return Command.named("zinterstore")
        .group("sorted-set")
        .since("2.0.0")
        .arity(-4)
        .flags(WRITE, DENYOOM, MOVABLEKEYS)
        .categories("sortedset")
        .keys(1, 1, 1, "OW", "update")
        .keys(counted(2, "RO", "access"))
        .summary("Stores the intersection of sorted sets, scores combined, in a key.")
        .complexity("O(N*K+M*log(M)) for N members in the smallest of K sets and M in the result.")
        .arguments(
            Argument.key("destination"),
            Argument.of("numkeys", "integer"),
            key("key", 1).multiple(),
            Argument.of("weight", "integer").after("WEIGHTS").optional().multiple(),
            aggregate(version));
  }

  static Command.Builder zdiffstore() {
    return Command.named("zdiffstore")
        .group("sorted-set")
        .since("6.2.0")
        .arity(-4)
        .flags(WRITE, DENYOOM, MOVABLEKEYS)
        .categories("sortedset")
        .keys(1, 1, 1, "OW", "update")
        .keys(counted(2, "RO", "access"))
        .summary(
            "Stores the members of the first sorted set that are in none of the others in a key.")
        .complexity("O(L+M*log(M)) for L members in all and M in the result.")
        .arguments(
            Argument.key("destination"),
            Argument.of("numkeys", "integer"),
            key("key", 1).multiple());
  }

  static Command.Builder zintercard() {
    return Command.named("zintercard")
        .group("sorted-set")
        .since("7.0.0")
        .arity(-3)
        .flags(READONLY, MOVABLEKEYS)
        .categories("sortedset")
        .keys(counted(1, "RO", "access"))
        .summary("Counts the members of the intersection of sorted sets.")
        .complexity("O(N*K) for N members in the smallest of K sets.")
        .arguments(
            Argument.of("numkeys", "integer"),
            Argument.key("key").multiple(),
            Argument.of("limit", "integer").after("LIMIT").optional());
  }

  /** Creates a key spec for keys that follow a numkeys argument. */
  private static KeySpec counted(int numkeysIndex, String... flags) {
    return new KeySpec(numkeysIndex, "", 0, KeySpec.Find.KEYNUM, 0, 1, 0, List.of(flags), "");
  }

  private static Argument key(String name, int keySpecIndex) {
    return new Argument(name, "key", "", keySpecIndex, "", List.of(), List.of());
  }

  private static Argument aggregate(RedisVersion version) {
    Argument sum = Argument.token("sum", "SUM");
    Argument min = Argument.token("min", "MIN");
    Argument max = Argument.token("max", "MAX");
    Argument count = Argument.token("count", "COUNT").since("8.8.0");
    Argument choice =
        version.isRedis70()
            ? Argument.oneOf("aggregate", sum, min, max)
            : Argument.oneOf("aggregate", sum, min, max, count);
    return choice.after("AGGREGATE").optional();
  }
}
