package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A plugin that a POM does not name is absent from that product, without any error. */
class PluginPackagingTest {
  private static final Path ENGINE = Path.of("..", "engine");
  private static final String SERVICE =
      "src/main/resources/META-INF/services/dev.millrace.engine.plugin.Plugin";

  /** These coordinate several processes. */
  private static final Set<String> NOT_EMBEDDED = Set.of("sentinel", "consensus");

  @Test
  void everyPluginShouldBeInTheProgramAndInTheEmbeddedServer() throws IOException {
    try (Stream<Path> modules = Files.list(ENGINE)) {
      List<String> plugins =
          modules
              .filter(module -> Files.exists(module.resolve(SERVICE)))
              .map(module -> module.getFileName().toString())
              .toList();
      assertThat(plugins).containsAll(NOT_EMBEDDED);
      for (String plugin : plugins) {
        String dependency = "<artifactId>millrace-" + plugin + "</artifactId>";
        assertThat(Path.of("pom.xml")).content().contains(dependency);
        if (!NOT_EMBEDDED.contains(plugin)) {
          assertThat(ENGINE.resolve("embedded/pom.xml")).content().contains(dependency);
        }
      }
    }
  }
}
