package dev.millrace.tools.peers;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.tools.combinations.PreviousRelease;
import dev.millrace.tools.combinations.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A server that a test can run beside this version. */
enum Product {
  REDIS_7,
  REDIS_8,
  VALKEY_9,
  OURS,
  PREVIOUS;

  boolean isStock() {
    return this == REDIS_7 || this == REDIS_8 || this == VALKEY_9;
  }

  ProcessBuilder program(Server.Role role, Path file) throws IOException {
    return switch (this) {
      case REDIS_7 -> command(List.of(Program.require("redis-server")), role, file);
      case REDIS_8 -> command(List.of(LaterPeers.REDIS_8.server()), role, file);
      case VALKEY_9 -> command(List.of(LaterPeers.VALKEY_9.server()), role, file);
      case OURS -> command(LiveServer.program(), role, file);
      case PREVIOUS -> new PreviousRelease().server(role, file);
    };
  }

  private static ProcessBuilder command(List<?> program, Server.Role role, Path file) {
    List<String> words = new ArrayList<>(program.stream().map(Object::toString).toList());
    words.add(file.toString());
    if (role == Server.Role.SENTINEL) {
      words.add("--sentinel");
    }
    return new ProcessBuilder(words);
  }
}
