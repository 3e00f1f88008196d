package dev.millrace.engine.simulation.scenario;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Models how a stock Redis with {@code appendonly yes} loads the files in {@code appendonlydir}.
 * {@code StockLoaderTest} checks this model against a real Redis.
 */
record StockLoader(Map<String, byte[]> files) {

  static final String MANIFEST = "appendonly.aof.manifest";

  /**
   * Returns the reason why Redis would refuse to start on these files, or an empty string if it
   * would start.
   */
  String refusal() {
    if (!files.containsKey(MANIFEST)) {
      return "";
    }
    if (!manifest().endsWith("\n")) {
      return "the manifest is truncated";
    }
    for (String line : manifest().lines().toList()) {
      if (!line.matches("file [^/ ]+ seq \\d+ type [bih]")) {
        return "the manifest has the line " + line;
      }
    }
    for (String name : listed("[bi]")) {
      if (!files.containsKey(name)) {
        return name + " is missing";
      }
    }
    List<String> increments = listed("i");
    for (String name : increments) {
      byte[] bytes = content(name);
      if (!name.equals(increments.getLast()) && Wire.unitsEnd(bytes) < bytes.length) {
        return name + " is truncated";
      }
    }
    return "";
  }

  /** Loads the files into an empty dataset. Loads nothing if there is no manifest. */
  void loadInto(Reference dataset) throws IOException {
    for (String base : listed("b")) {
      dataset.load(content(base));
    }
    for (String name : listed("i")) {
      dataset.select(0);
      Wire wire = new Wire(Arrays.copyOf(content(name), Wire.unitsEnd(content(name))));
      for (List<byte[]> command = wire.next(); command != null; command = wire.next()) {
        String _ = dataset.apply(command);
      }
    }
  }

  private byte[] content(String name) {
    return files.getOrDefault(name, new byte[0]);
  }

  private String manifest() {
    return new String(content(MANIFEST), StandardCharsets.ISO_8859_1);
  }

  private List<String> listed(String types) {
    List<String> names = new ArrayList<>();
    for (String line : manifest().lines().toList()) {
      String[] fields = line.split(" ", -1);
      if (fields[5].matches(types)) {
        names.add(fields[1]);
      }
    }
    return names;
  }
}
