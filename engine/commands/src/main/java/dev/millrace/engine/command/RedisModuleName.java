package dev.millrace.engine.command;

import dev.millrace.engine.protocol.ReplyWriter;
import java.util.List;

/**
 * Describes a Redis module that a plugin emulates. Clients see it in {@code HELLO}, {@code MODULE
 * LIST} and {@code INFO modules}.
 *
 * @param version major × 10000 + minor × 100 + patch
 * @param categories the ACL categories of the module's commands
 */
public record RedisModuleName(String name, int version, List<String> categories) {
  public RedisModuleName(String name, int version, String... categories) {
    this(name, version, List.of(categories));
  }

  /** Writes the module list for {@code HELLO} and {@code MODULE LIST}. */
  public static void replyWithAll(List<RedisModuleName> modules, ReplyWriter reply) {
    reply.array(modules.size());
    for (RedisModuleName module : modules) {
      reply.map(4);
      reply.bulk("name");
      reply.bulk(module.name);
      reply.bulk("ver");
      reply.integer(module.version);
      reply.bulk("path");
      reply.bulk("");
      reply.bulk("args");
      reply.array(0);
    }
  }
}
