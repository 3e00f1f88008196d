package dev.millrace.engine.warmup;

import dev.millrace.engine.client.RequestWriter;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Turns lines of commands into requests with varied sizes. The variety matters, because the JIT
 * compiler discards code when that first takes a new branch. A semicolon separates commands that
 * are sent together.
 *
 * <pre>
 *   %d  a digit, drawn for each use     %i  an integer     %t  a short text    %J  a JSON object
 *   %k  a key's prefix of any length    %f  a fraction     %v  a value
 *   %L  a value of up to 20 KB          %D  one of 4 KB
 *   &#64;name  the SHA-1 of one of the {@link LuaScripts}     &#64;&#64;name  its text
 * </pre>
 *
 * <p>Owned by: one thread.
 */
final class Templates {
  private static final char DIGIT = '\0';
  private static final List<String> PREFIXES =
      List.of("", "user:0000", "application:module:0000000000000000000000:");

  /** An encoded line, and the positions of its random digits. */
  private record Variant(byte[] bytes, int[] digits) {}

  /** The variants of a line. */
  final class Request {
    private final List<Variant> variants;
    private final int commands;

    private Request(List<Variant> variants, int commands) {
      this.variants = variants;
      this.commands = commands;
    }

    int commands() {
      return commands;
    }

    /** Appends one variant. Does not allocate. */
    void put(ByteBuffer into) {
      Variant variant = variants.get(random.nextInt(variants.size()));
      int start = into.position();
      into.put(variant.bytes);
      for (int digit : variant.digits) {
        into.put(start + digit, (byte) ('0' + random.nextInt(10)));
      }
    }
  }

  private final SplittableRandom random;

  Templates(SplittableRandom random) {
    this.random = random;
  }

  static byte[] encode(String... arguments) {
    return RequestWriter.encode(StandardCharsets.ISO_8859_1, List.of(arguments));
  }

  Request draw(String line, int variants) {
    List<String> commands = List.of(line.split("; ", -1));
    return new Request(
        Stream.generate(() -> variant(commands)).limit(line.contains("%") ? variants : 1).toList(),
        commands.size());
  }

  private Variant variant(List<String> commands) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (String command : commands) {
      List<String> arguments = new ArrayList<>();
      for (String word : command.split(" ", -1)) {
        arguments.add(expand(word));
      }
      out.writeBytes(encode(arguments.toArray(String[]::new)));
    }
    byte[] bytes = out.toByteArray();
    return new Variant(
        bytes, IntStream.range(0, bytes.length).filter(i -> bytes[i] == DIGIT).toArray());
  }

  private String expand(String word) {
    if (word.startsWith("@")) {
      return word.startsWith("@@")
          ? LuaScripts.text(word.substring(2))
          : LuaScripts.sha1(word.substring(1));
    }
    return switch (word) {
      case "%i" -> String.valueOf(random.nextLong() >> random.nextInt(Long.SIZE));
      case "%f" -> String.valueOf(random.nextInt(100_000) / 100.0);
      case "%t" -> text(1 + random.nextInt(random.nextInt(20) == 0 ? 150 : 60));
      case "%v" -> random.nextInt(10) == 0 ? expand("%i") : text(anyLength(4, 11));
      case "%L" -> text(2000 + anyLength(8, 15));
      case "%D" -> text(4300);
      case "%J" -> json();
      default ->
          word.replace("%k", PREFIXES.get(random.nextInt(PREFIXES.size())))
              .replace("%d", String.valueOf(DIGIT));
    };
  }

  /** Short lengths are the most likely. */
  private int anyLength(int bitsMin, int bitsEnd) {
    return random.nextInt(1 << random.nextInt(bitsMin, bitsEnd));
  }

  /** Some texts compress like JSON, and others not at all. */
  private String text(int length) {
    boolean isNoise = random.nextInt(4) == 0;
    StringBuilder text = new StringBuilder();
    while (text.length() < length) {
      if (isNoise) {
        text.append((char) random.nextInt(1, 256));
      } else {
        text.append("{\"id\":").append(random.nextInt(1 << 24)).append(",\"in_stock\":true},");
      }
    }
    return text.substring(0, length);
  }

  private String json() {
    return expand(
        """
        {"time":17%d%d%d%d%d%d%d%d%d%d%d,"share":0.%d%d,"id":$i,"name":"$n",
         "retry":{"attempts":%d,"delay":1%d%d%d,"jitter":false,"last":null,"log":{}},
         "tags":["a/b","caf\\u00e9 \\"%d\\"\\n",-1%d,true]}\
        """
            .replace("$i", expand("%i"))
            .replace("$n", "n".repeat(anyLength(3, 10))));
  }
}
