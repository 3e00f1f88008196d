package dev.millrace.tools.combinations;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** The working directory and all servers of one test run. */
final class Site implements AutoCloseable {
  final Plan plan;
  final Jvm jvm;
  final Path root;
  final Access access;
  private final List<Server> servers = new CopyOnWriteArrayList<>();
  private Release release;

  /** What every node gets in its configuration file, besides the directives of its deployment. */
  final List<String> nodeDirectives = new ArrayList<>();

  Site(Plan plan, Jvm jvm, Path root) throws Exception {
    this.plan = plan;
    this.jvm = jvm;
    this.root = root;
    release = jvm;
    access = new Access(plan, root);
  }

  /** Sets the release that servers will run after their next restart. */
  void install(Release next) {
    release = next;
  }

  Server newServer(Server.Role role) throws IOException {
    servers.add(new Server(role, servers.size(), () -> release, access, root));
    return servers.getLast();
  }

  /** Adds a server that always runs this release, or another product. */
  Server newServer(Server.Role role, Release own) throws IOException {
    servers.add(new Server(role, servers.size(), () -> own, access, root));
    return servers.getLast();
  }

  /**
   * Finds the server with this announced address. The host must match the server's configured host
   * name exactly.
   */
  Server at(String address) {
    return servers.stream()
        .filter(server -> server.address().equals(address))
        .findAny()
        .orElseThrow(() -> new IllegalStateException("no server has the address " + address));
  }

  /** The last lines of the log of each process. */
  String logs() throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.walk(root, 2)) {
      for (Path log : files.filter(file -> file.endsWith("log")).sorted().toList()) {
        List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
        text.append("\n--- ").append(log).append('\n');
        text.append(String.join("\n", lines.subList(Math.max(0, lines.size() - 25), lines.size())));
      }
    }
    return text.toString();
  }

  @Override
  public void close() {
    servers.forEach(Server::close);
  }
}
