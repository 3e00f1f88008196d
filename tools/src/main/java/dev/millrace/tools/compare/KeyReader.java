package dev.millrace.tools.compare;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Fills a {@link Reading}. Its methods only queue reads, which {@link Node#drain} runs. */
record KeyReader(Node node, Reading reading) {
  /** The intended size of a reply. */
  static final int PART_BYTES = 64 << 10;

  private static final int FIRST_PAGE_ELEMENTS = 16;
  private static final int PAGE_ELEMENTS_MAX = 1024;
  private static final long REPLY_BYTES_MAX = 100 << 20;

  /** Redis before 7.0 reports and replicates TTLs, not times. */
  private static final long TTL_ERROR_MILLIS = 2000;

  /** Builds the command that reads some elements from a position on. */
  @FunctionalInterface
  interface PageCommand<P> {
    List<?> at(P position, int count);
  }

  /** Digests a page, and returns the next position, or null at the end. */
  @FunctionalInterface
  interface PageHandler<P> {
    @Nullable P accept(P position, Answer page);
  }

  String key() {
    return reading.key;
  }

  void add(Aspect aspect, Object... parts) {
    reading.add(aspect, parts);
  }

  void readType() {
    ask("TYPE", type -> reading.type = type.text());
  }

  void readAll() {
    ask(
        "TYPE",
        type -> {
          reading.type = type.text();
          readValue();
        });
    reading.replicatesTtls = node.replicatesTtls;
    if (node.hasExpiryTimes) {
      ask("PEXPIRETIME", time -> reading.expiryMillis = Math.max(Reading.NO_EXPIRY, time.number()));
    } else {
      ask(
          "PTTL",
          ttl -> {
            if (ttl.number() >= 0) {
              reading.expiryMillis = System.currentTimeMillis() + ttl.number();
              reading.expiryErrorMillis = TTL_ERROR_MILLIS;
            }
          });
    }
  }

  private void readValue() {
    switch (reading.type) {
      case Reading.MISSING -> {}
      case "string" -> new CoreReads(this).string(0);
      case "list" -> new CoreReads(this).list();
      case "set" -> new CoreReads(this).set();
      case "zset" -> new CoreReads(this).sortedSet();
      case "hash" -> new CoreReads(this).hash();
      case "stream" -> new StreamReads(this).stream();
      case "ReJSON-RL" -> new JsonReads(this).value("$", 0);
      case "TSDB-TYPE" -> new ModuleReads(this).series();
      case "MBbloom--" -> new ModuleReads(this).filter("BF");
      case "MBbloomCF" -> new ModuleReads(this).filter("CF");
      case "CMSk-TYPE" -> new ModuleReads(this).countMin();
      case "TopK-TYPE" -> new ModuleReads(this).topK();
      case "TDIS-TYPE" -> new ModuleReads(this).tDigest();
      default -> new ModuleReads(this).unknownType();
    }
  }

  /** Queues a command that takes only the key, and has a short reply. */
  void ask(String command, Consumer<Answer> handler) {
    node.queue(new Node.Read(reading, List.of(command, key()), 0, handler));
  }

  void ask(List<?> command, Consumer<Answer> handler) {
    ask(command, PART_BYTES, handler);
  }

  void ask(List<?> command, long replyBytes, Consumer<Answer> handler) {
    if (replyBytes > REPLY_BYTES_MAX) {
      reading.failure =
          "more than " + (REPLY_BYTES_MAX >> 20) + " MB of it cannot be read in parts";
    } else {
      node.queue(
          new Node.Read(
              reading, command.stream().map(Object::toString).toList(), replyBytes, handler));
    }
  }

  /** Reads a collection in pages, whose length adapts to the size of the elements. */
  <P> void pages(P start, PageCommand<P> command, PageHandler<P> handler) {
    page(start, FIRST_PAGE_ELEMENTS, command, handler);
  }

  private <P> void page(P position, int count, PageCommand<P> command, PageHandler<P> handler) {
    ask(
        command.at(position, count),
        page -> {
          P next = handler.accept(position, page);
          if (next != null) {
            long fitting = (long) count * PART_BYTES / Math.max(1, page.bytes());
            page(
                next,
                Math.clamp(fitting, 1, Math.min(4 * count, PAGE_ELEMENTS_MAX)),
                command,
                handler);
          }
        });
  }
}
