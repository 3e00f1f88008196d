package dev.millrace.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the libraries whose code is in the bundled jars. Maven's dependency list supplies the
 * candidates, which are checked against the actual jar entries. Code of unknown origin or without a
 * licence fails the build.
 */
final class Libraries {
  private static final String OWN_GROUP = "dev.millrace";
  private static final String NOTICES =
      "(?i)(META-INF/)?(licen[sc]es?/.*|[^/]+-licen[sc]e|(licen[sc]e|notice|copying)[^/]*(?<!\\.class))";

  private final Path embedded;
  private final List<JsonObject> rules;

  /**
   * Reads {@code components.json} from the {@code embedded} directory. The file lists code that
   * jars contain but do not declare. This means native libraries, and shaded classes that have no
   * {@code pom.properties}.
   */
  Libraries(Path embedded) throws IOException {
    this.embedded = embedded;
    this.rules = Json.objects(Json.read(embedded.resolve("components.json")));
  }

  /**
   * Returns the third-party libraries whose code is in the bundled jars.
   *
   * @param declared the dependencies listed by CycloneDX's Maven plugin
   * @param originals the original jars of those dependencies
   */
  List<Component> find(List<JsonObject> declared, List<Jar> originals, List<Jar> bundled)
      throws IOException {
    Set<String> shipped = new HashSet<>();
    for (Jar jar : bundled) {
      shipped.addAll(jar.code());
    }
    Map<String, Jar> byHash = new HashMap<>();
    for (Jar jar : originals) {
      byHash.put(jar.sha256(), jar);
    }
    Set<String> unexplained = new TreeSet<>(shipped);
    List<Component> found = new ArrayList<>();
    for (JsonObject library : declared) {
      for (JsonObject hash : Json.objects(library, "hashes")) {
        Jar jar = byHash.get(Json.text(hash, "content"));
        if (jar != null) {
          List<String> code = jar.code().stream().filter(shipped::contains).toList();
          code.forEach(unexplained::remove);
          if (!code.isEmpty() && !Json.text(library, "group").equals(OWN_GROUP)) {
            found.add(describe(library, jar, code));
          }
        }
      }
    }
    if (!unexplained.isEmpty()) {
      throw new IOException(
          unexplained.iterator().next()
              + " is bundled, but belongs to no dependency of millrace-tools");
    }
    found.sort(Comparator.comparing(Component::purl));
    return found;
  }

  private Component describe(JsonObject library, Jar jar, List<String> code) throws IOException {
    List<String> licenses = new ArrayList<>();
    List<String> notices = new ArrayList<>(jar.texts(NOTICES));
    for (JsonObject choice : Json.objects(library, "licenses")) {
      JsonObject license = choice.getAsJsonObject("license");
      if (license == null) {
        licenses.add(Json.text(choice, "expression"));
        continue;
      }
      licenses.add(
          license.has("id")
              ? Json.text(license, "id")
              : Json.text(license, "name") + " (not in the SPDX list)");
      if (license.has("text")) {
        String base64 = Json.text(license.getAsJsonObject("text"), "content");
        notices.add(new String(Base64.getDecoder().decode(base64), UTF_8));
      }
    }
    List<Component> parts = shaded(jar, Json.text(library, "name"));
    parts.addAll(undeclared(jar, code));
    // The licence text may also come from a subcomponent. For example, RE2/J was ported from
    // another project and uses that project's licence.
    boolean hasText =
        !notices.isEmpty() || parts.stream().anyMatch(part -> !part.notices().isEmpty());
    if (licenses.isEmpty() || !hasText) {
      throw new IOException(
          Json.text(library, "purl") + " is bundled, but its licence is not known");
    }
    String url =
        Json.objects(library, "externalReferences").stream()
            .filter(reference -> Json.text(reference, "type").equals("website"))
            .map(reference -> Json.text(reference, "url"))
            .findFirst()
            .orElse("");
    return new Component(
        Json.text(library, "group"),
        Json.text(library, "name"),
        Json.text(library, "version"),
        Json.text(library, "purl"),
        url,
        licenses,
        notices,
        parts);
  }

  private static List<Component> shaded(Jar jar, String ownName) throws IOException {
    List<Component> parts = new ArrayList<>();
    for (String text : jar.texts("META-INF/maven/.*/pom\\.properties")) {
      Properties pom = new Properties();
      pom.load(new StringReader(text));
      String group = pom.getProperty("groupId", "");
      String name = pom.getProperty("artifactId", "");
      String version = pom.getProperty("version", "");
      if (!name.equals(ownName)) {
        String purl = Component.mavenPurl(group, name, version);
        parts.add(new Component(group, name, version, purl, "", List.of(), List.of(), List.of()));
      }
    }
    return parts;
  }

  private List<Component> undeclared(Jar jar, List<String> code) throws IOException {
    List<String> unknown = new ArrayList<>(code.stream().filter(Jar::isNative).toList());
    List<Component> parts = new ArrayList<>();
    for (JsonObject rule : rules) {
      var matches = Pattern.compile(Json.text(rule, "entries")).asMatchPredicate();
      if (code.stream().anyMatch(matches)) {
        unknown.removeIf(matches);
        parts.add(byRule(rule, jar));
      }
    }
    if (!unknown.isEmpty()) {
      throw new IOException(
          "the native library "
              + unknown.getFirst()
              + " is bundled: add what it contains to "
              + embedded.resolve("components.json"));
    }
    return parts;
  }

  private Component byRule(JsonObject rule, Jar jar) throws IOException {
    String group = Json.text(rule, "group");
    String name = Json.text(rule, "name");
    String version = Json.text(rule, "version");
    String purl = "";
    // Look up the version in META-INF/DEPENDENCIES, where Apache projects list their dependencies.
    Matcher listed =
        Pattern.compile(Pattern.quote(group + ":" + name) + ":\\w+:(\\S+)")
            .matcher(String.join("\n", jar.texts("META-INF/DEPENDENCIES")));
    if (listed.find()) {
      version = listed.group(1);
      purl = Component.mavenPurl(group, name, version);
    }
    List<String> notices =
        rule.has("notice")
            ? List.of(Files.readString(embedded.resolve(Json.text(rule, "notice"))))
            : List.of();
    return new Component(
        group,
        name,
        version,
        purl,
        Json.text(rule, "url"),
        List.of(Json.text(rule, "license")),
        notices,
        List.of());
  }
}
