package dev.millrace.tools.peers;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The client libraries whose discovery of servers is tested. */
enum Library {
  LETTUCE,
  JEDIS,
  REDISSON,
  IOREDIS,
  NODE_REDIS,
  REDIS_PY;

  /**
   * Starts an application.
   *
   * @param directory where scripts and their packages go
   */
  Application connect(Way way, List<Integer> ports, Path directory) throws IOException {
    return switch (this) {
      case LETTUCE -> JavaApplications.lettuce(way, ports);
      case JEDIS -> JavaApplications.jedis(way, ports);
      case REDISSON -> JavaApplications.redisson(way, ports);
      case IOREDIS, NODE_REDIS -> ScriptApplication.node(directory, this, way, ports.getFirst());
      case REDIS_PY -> ScriptApplication.python(directory, way, ports.getFirst());
    };
  }
}
