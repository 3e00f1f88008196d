package dev.millrace.engine.recovery;

import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.config.ConfigSyntax;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An AOF manifest, parsed as redis-server 7 does: one line per file, {@code file <name> seq
 * <number> type <b, i or h>}. Millrace uses the same format; the file names show which server wrote
 * it.
 *
 * @param files the base, if any, and the incremental files, in order
 */
public record RedisManifest(List<String> files) {
  private static final int LINE_CHARS_MAX = 1024;
  private static final String WRONG_FORMAT = "Invalid AOF manifest file format";

  /** Whether Millrace uses this file name for a base snapshot or an AOF segment. */
  public static boolean isMillraceFile(String file) {
    return BaseName.parse(file).isPresent() || SegmentName.parse(file).isPresent();
  }

  /**
   * Reads a manifest.
   *
   * @throws IOException if redis-server would reject it; the message quotes the line
   */
  static RedisManifest read(Path manifest) throws IOException {
    // File names may contain arbitrary bytes.
    String text = Files.readString(manifest, StandardCharsets.ISO_8859_1);
    if (text.isEmpty()) {
      throw corrupt(manifest, "Found an empty AOF manifest");
    }
    Parser parser = new Parser();
    int number = 0;
    for (String line : text.lines().toList()) {
      number++;
      String error = line.startsWith("#") ? null : parser.add(line);
      if (error != null) {
        throw corrupt(manifest, error + ", at line " + number + ": '" + line + "'");
      }
    }
    if (!text.endsWith("\n")) {
      throw corrupt(manifest, "Invalid AOF manifest file format, its last line is truncated");
    }
    return parser.result();
  }

  private static IOException corrupt(Path manifest, String reason) {
    return new IOException(
        "Reading the manifest file " + manifest + ": " + reason + ". Restore it from a backup");
  }

  /** The parser state. */
  private static final class Parser {
    private final List<String> incrementals = new ArrayList<>();
    private @Nullable String base;
    private long lastSequence;

    /** Parses a line; returns redis-server's error message, or null if the line is valid. */
    @Nullable String add(String line) {
      List<String> tokens = ConfigSyntax.split(line);
      if (line.length() > LINE_CHARS_MAX) {
        return "The AOF manifest file contains too long line";
      }
      if (tokens == null || tokens.size() < 6 || tokens.size() % 2 != 0) {
        return WRONG_FORMAT;
      }
      byte[] name = valueOf("file", tokens).getBytes(StandardCharsets.ISO_8859_1);
      String file = new String(name, StandardCharsets.UTF_8);
      String sequence = valueOf("seq", tokens);
      String type = valueOf("type", tokens);
      if (file.isEmpty() || file.contains("/") || !sequence.matches("[1-9]\\d{0,17}")) {
        return WRONG_FORMAT;
      }
      switch (type) {
        case "h" -> {}
        case "b" -> {
          if (base != null) {
            return "Found duplicate base file information";
          }
          base = file;
        }
        case "i" -> {
          if (Long.parseLong(sequence) <= lastSequence) {
            return "Found a non-monotonic sequence number";
          }
          lastSequence = Long.parseLong(sequence);
          incrementals.add(file);
        }
        default -> {
          return "Unknown AOF file type";
        }
      }
      return null;
    }

    /** Looks up a field by name, because later versions may add fields. */
    private static String valueOf(String name, List<String> tokens) {
      for (int i = 0; i + 1 < tokens.size(); i += 2) {
        if (tokens.get(i).equalsIgnoreCase(name)) {
          return tokens.get(i + 1);
        }
      }
      return "";
    }

    RedisManifest result() {
      List<String> all = new ArrayList<>(incrementals);
      if (base != null) {
        all.addFirst(base);
      }
      return new RedisManifest(List.copyOf(all));
    }
  }
}
