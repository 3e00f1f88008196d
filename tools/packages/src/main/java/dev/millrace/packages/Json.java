package dev.millrace.packages;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** JSON helpers that treat a missing member and an empty member as equivalent. */
final class Json {
  private Json() {}

  static JsonElement read(Path file) throws IOException {
    return JsonParser.parseString(Files.readString(file));
  }

  static String text(JsonObject object, String member) {
    return object.has(member) ? object.get(member).getAsString() : "";
  }

  static List<JsonObject> objects(JsonObject object, String member) {
    return object.has(member) ? objects(object.get(member)) : List.of();
  }

  static List<JsonObject> objects(JsonElement array) {
    return array.getAsJsonArray().asList().stream().map(JsonElement::getAsJsonObject).toList();
  }

  static JsonObject object(String... namesAndValues) {
    JsonObject object = new JsonObject();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      if (!namesAndValues[i + 1].isEmpty()) {
        object.addProperty(namesAndValues[i], namesAndValues[i + 1]);
      }
    }
    return object;
  }

  static JsonArray array(List<JsonObject> elements) {
    JsonArray array = new JsonArray();
    elements.forEach(array::add);
    return array;
  }
}
