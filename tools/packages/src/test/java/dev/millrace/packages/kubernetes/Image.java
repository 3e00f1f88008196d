package dev.millrace.packages.kubernetes;

import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The root file system and runtime configuration of a container image. */
record Image(Path root, List<String> variables, String workingDirectory, String stopSignal) {
  /**
   * A stand-in for the official HAProxy image. It uses the host's file system, and thus the HAProxy
   * installed on the host.
   */
  static final Image HAPROXY =
      new Image(Path.of("/"), List.of("PATH=/usr/sbin:/usr/bin:/sbin:/bin"), "/", "USR1");

  /**
   * Limits the JIT to C1, because full optimization does not pay off for many short-lived JVMs on
   * shared cores.
   */
  private static final String JAVA_OPTIONS = "MILLRACE_JAVA_OPTS=-XX:TieredStopAtLevel=1";

  /** Unpacks an image archive into a new directory. */
  static Image unpack(Path archive, Path directory) throws IOException {
    Path root = Files.createDirectories(directory.resolve("root"));
    Path blobs = Files.createDirectory(directory.resolve("archive"));
    Programs.run("tar", "-xf", archive, "-C", blobs);
    ObjectMapper json = new ObjectMapper();
    JsonNode manifest = json.readTree(blobs.resolve("manifest.json").toFile()).get(0);
    for (JsonNode layer : manifest.get("Layers")) {
      Programs.run("tar", "-xpzf", blobs.resolve(layer.asString()), "--numeric-owner", "-C", root);
    }
    JsonNode config =
        json.readTree(blobs.resolve(manifest.get("Config").asString()).toFile()).get("config");
    ServerProcess.delete(blobs);
    return new Image(
        root,
        Stream.concat(
                config.get("Env").valueStream().map(JsonNode::asString), Stream.of(JAVA_OPTIONS))
            .toList(),
        config.get("WorkingDir").asString(),
        config.path("StopSignal").asString("TERM"));
  }
}
