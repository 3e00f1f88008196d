package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.load.Traffic.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One row of the report: what is sent, and by which generator. */
record Workload(Traffic traffic, Generator generator) {
  /** The programs that send load. */
  enum Generator {
    OWN,
    REDIS_BENCHMARK
  }

  static final int CLIENTS = 50;
  static final int VALUE_BYTES = 64;

  /**
   * The default workloads. Large SETs come last, because they keep the disk busy for a while
   * afterwards.
   */
  static final String STANDARD =
      "set,get,set:c500,get:c500,set:c5000,get:c5000,set:c8,get:c8,set:c1,get:c1,"
          + "set:p16,get:p16,set:p64,get:p64,set:redis-benchmark,get:redis-benchmark,cache,"
          + "get:tls,get:handshakes,get:v1k,set:v1k,get:v16k,set:v16k";

  private static final Pattern NUMBER = Pattern.compile("([cpv])([0-9]{1,6})(k?)");
  private static final int KILOBYTE = 1024;
  private static final int MANY_CLIENTS = 2000;

  Workload {
    if (traffic.clients() < 1 || traffic.pipeline() < 1 || traffic.valueBytes() < 0) {
      throw new IllegalArgumentException(
          "a workload needs at least one client, a pipeline of at least 1, and a value size of at least 0");
    }
    if (traffic.security() == Security.HANDSHAKES
        && (generator != Generator.OWN || traffic.clients() != 1)) {
      throw new IllegalArgumentException("handshakes are made by one client of the own generator");
    }
  }

  static List<Workload> standard() {
    return Arrays.stream(STANDARD.split(",", -1)).map(Workload::parse).toList();
  }

  /**
   * Parses a workload. For example, {@code get:c500:p16:v1k:tls} means GET with 500 clients,
   * pipelines of 16, 1 KiB values and TLS.
   */
  static Workload parse(String text) {
    List<String> words = List.of(text.toLowerCase(Locale.ROOT).split(":", -1));
    int clients = words.contains("handshakes") ? 1 : CLIENTS;
    int pipeline = 1;
    int valueBytes = VALUE_BYTES;
    Security security = Security.PLAIN;
    Generator generator = Generator.OWN;
    for (String word : words.subList(1, words.size())) {
      switch (word) {
        case "tls" -> security = security == Security.PLAIN ? Security.TLS : security;
        case "handshakes" -> security = Security.HANDSHAKES;
        case "redis-benchmark" -> generator = Generator.REDIS_BENCHMARK;
        default -> {
          Matcher number = NUMBER.matcher(word);
          if (!number.matches()) {
            throw new IllegalArgumentException("unknown modifier '" + word + "' in '" + text + "'");
          }
          int value =
              Integer.parseInt(number.group(2)) * (number.group(3).isEmpty() ? 1 : KILOBYTE);
          switch (number.group(1)) {
            case "c" -> clients = value;
            case "p" -> pipeline = value;
            default -> valueBytes = value;
          }
        }
      }
    }
    return new Workload(
        new Traffic(Form.named(words.getFirst()), clients, pipeline, valueBytes, security),
        generator);
  }

  boolean usesTls() {
    return traffic.security() != Security.PLAIN;
  }

  /**
   * Whether this workload needs longer runs. A short run would have too few requests per client, or
   * mostly measure connection setup.
   */
  boolean needsLongRuns() {
    return traffic.clients() >= MANY_CLIENTS
        || traffic.security() == Security.HANDSHAKES
        || generator == Generator.REDIS_BENCHMARK;
  }

  /**
   * Whether this workload leaves the stored values unchanged. The built-in load generator expects
   * GET to return the original values, so the servers must be refilled after a workload that
   * changes them.
   */
  boolean preservesDataset() {
    return traffic.form() == Form.GET || (traffic.form() == Form.SET && generator == Generator.OWN);
  }

  String title() {
    StringBuilder title =
        new StringBuilder(traffic.form() == Form.CACHE ? "cache mix" : traffic.form().name());
    if (traffic.security() == Security.HANDSHAKES) {
      title.append(", a TLS handshake each");
    } else {
      title.append(format(", %,d client", traffic.clients()));
      title.append(traffic.clients() == 1 ? "" : "s").append(usesTls() ? ", TLS" : "");
    }
    if (traffic.pipeline() > 1) {
      title.append(", pipeline ").append(traffic.pipeline());
    }
    int bytes = traffic.valueBytes();
    if (bytes != VALUE_BYTES) {
      title
          .append(", ")
          .append(bytes > 0 && bytes % KILOBYTE == 0 ? bytes / KILOBYTE + " KB" : bytes + " bytes");
    }
    return title + (generator == Generator.REDIS_BENCHMARK ? ", redis-benchmark" : "");
  }
}
