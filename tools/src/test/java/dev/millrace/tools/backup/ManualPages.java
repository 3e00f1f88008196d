package dev.millrace.tools.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads the manual's pages, so that tests can run their commands. */
public final class ManualPages {
  private ManualPages() {}

  public static String page(String name) throws IOException {
    return Files.readString(Path.of("../docs", name + ".md"));
  }

  /** The arguments of a shell command, without its program, its quotes and its comment. */
  public static List<String> words(String command, Map<String, String> replacements) {
    return Pattern.compile("\"[^\"]*\"|'[^']*'|\\S+")
        .matcher(command.replaceAll(" #.*", ""))
        .results()
        .skip(1)
        .map(word -> word.group().replaceAll("[\"']", ""))
        .map(word -> replacements.getOrDefault(word, word))
        .toList();
  }
}
