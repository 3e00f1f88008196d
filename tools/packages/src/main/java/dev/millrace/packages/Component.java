package dev.millrace.packages;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.List;

/**
 * One piece of software in a package. A string is empty where its value is not known.
 *
 * @param purl the package URL, by which vulnerability scanners identify it
 * @param licenses SPDX identifiers, or descriptions where there is no identifier
 * @param notices the licence texts and notices that must be distributed with it
 * @param parts what is shaded or linked into it
 */
record Component(
    String group,
    String name,
    String version,
    String purl,
    String url,
    List<String> licenses,
    List<String> notices,
    List<Component> parts) {

  static String mavenPurl(String group, String name, String version) {
    return "pkg:maven/" + group + "/" + name + "@" + version;
  }

  String title() {
    return ((group.isEmpty() ? "" : group + ":") + name + " " + version).strip();
  }

  /** The component in CycloneDX's format. */
  JsonObject toJson() {
    JsonObject json =
        Json.object(
            "type", "library", "group", group, "name", name, "version", version, "purl", purl);
    JsonArray choices = new JsonArray();
    for (String license : licenses) {
      JsonObject choice = new JsonObject();
      choice.add("license", Json.object(license.contains(" ") ? "name" : "id", license));
      choices.add(choice);
    }
    if (!choices.isEmpty()) {
      json.add("licenses", choices);
    }
    if (!url.isEmpty()) {
      json.add(
          "externalReferences", Json.array(List.of(Json.object("type", "website", "url", url))));
    }
    if (!parts.isEmpty()) {
      json.add("components", Json.array(parts.stream().map(Component::toJson).toList()));
    }
    return json;
  }
}
