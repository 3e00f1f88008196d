package dev.millrace.packages;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Writes a package's SBOM (CycloneDX) and its third-party notices, from the same components. */
public final class BillOfMaterials {
  private BillOfMaterials() {}

  /**
   * Generates both files. The class path must contain the libraries' original jars. The arguments
   * are:
   *
   * <ol>
   *   <li>the output of CycloneDX's Maven plugin
   *   <li>the directory {@code embedded}
   *   <li>the package's {@code lib} directory
   *   <li>the JDK's {@code release} file
   *   <li>the output directory
   *   <li>for the container image only, its root directory
   * </ol>
   */
  public static void main(String[] arguments) throws IOException {
    List<Path> paths = Stream.of(arguments).map(Path::of).toList();
    JsonObject maven = Json.read(paths.get(0)).getAsJsonObject();
    List<Jar> originals =
        jars(
            Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of));
    List<Component> components = new ArrayList<>();
    try (Stream<Path> bundled =
        Files.walk(paths.get(2)).filter(file -> !file.endsWith("jrt-fs.jar"))) {
      components.addAll(
          new Libraries(paths.get(1))
              .find(Json.objects(maven, "components"), originals, jars(bundled)));
    }
    components.add(Platform.runtime(paths.get(3)));
    if (paths.size() > 5) {
      components.addAll(Platform.debianPackages(paths.get(5)));
    }
    String version =
        Json.text(maven.getAsJsonObject("metadata").getAsJsonObject("component"), "version");
    Files.writeString(paths.get(4).resolve("sbom.cdx.json"), sbom(version, components));
    Files.writeString(paths.get(4).resolve("THIRD-PARTY-NOTICES.txt"), notices(components));
  }

  private static List<Jar> jars(Stream<Path> files) {
    return files.filter(file -> file.toString().endsWith(".jar")).map(Jar::new).toList();
  }

  static String sbom(String version, List<Component> components) {
    String purl = Component.mavenPurl("dev.millrace", "millrace", version);
    JsonObject product =
        new Component(
                "", "millrace", version, purl, "", List.of("Apache-2.0"), List.of(), List.of())
            .toJson();
    product.addProperty("type", "application");
    JsonObject metadata = new JsonObject();
    metadata.add("component", product);
    JsonObject sbom = Json.object("bomFormat", "CycloneDX", "specVersion", "1.6");
    sbom.addProperty("version", 1);
    sbom.add("metadata", metadata);
    sbom.add(
        "components", Json.array(components.stream().map(Component::toJson).distinct().toList()));
    return new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create().toJson(sbom) + "\n";
  }

  /**
   * Lists the components, then prints each distinct licence text once, headed by the components
   * that use it.
   */
  static String notices(List<Component> components) {
    StringBuilder out =
        new StringBuilder(
            "This package of Millrace contains the following third-party software.\n\n");
    Map<String, Set<String>> titlesByText = new LinkedHashMap<>();
    list(components, "", out, titlesByText);
    String rule = "=".repeat(80) + "\n";
    titlesByText.forEach((text, titles) ->
        out.append("\n" + rule + String.join("\n", titles) + "\n" + rule + "\n" + text + "\n"));
    return out.toString();
  }

  private static void list(
      List<Component> components,
      String indent,
      StringBuilder out,
      Map<String, Set<String>> titlesByText) {
    for (Component component : components) {
      String line =
          String.join(
              "  ", component.title(), String.join(", ", component.licenses()), component.url());
      out.append(indent).append(line.strip()).append('\n');
      for (String text : component.notices()) {
        titlesByText
            .computeIfAbsent(text.strip(), _ -> new LinkedHashSet<>())
            .add(component.title());
      }
      list(component.parts(), indent + "    contains ", out, titlesByText);
    }
  }
}
