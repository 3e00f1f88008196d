package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;

/** Reads time series and sketches, without the figures that describe a server's memory. */
record ModuleReads(KeyReader in) {
  private static final long FILTER_CHUNK_BYTES_MAX = 16 << 20;

  void series() {
    in.ask(
        "TS.INFO",
        info -> {
          settings(info, "retentionTime", "chunkSize", "ignoreMaxTimeDiff", "ignoreMaxValDiff");
          in.add(Aspect.SETTINGS, info.field("chunkType").text());
          String policy = info.field("duplicatePolicy").text();
          if (!policy.isEmpty()) {
            in.add(Aspect.DUPLICATE_POLICY, policy);
          }
          for (Answer label : info.field("labels").items()) {
            in.add(Aspect.LABELS, label.get(0).text(), label.get(1).text());
          }
          in.add(Aspect.RULES, info.field("sourceKey").text());
          for (Answer rule : info.field("rules").items()) {
            in.add(
                Aspect.RULES,
                rule.get(0).text(),
                rule.get(1).text(),
                rule.get(2).text(),
                rule.get(3).decimal());
          }
          // Redis's lastTimestamp may overlook the newest bucket of a destination.
          in.ask(
              List.of("TS.REVRANGE", in.key(), "-", "+", "COUNT", 1),
              newest -> newest.items().forEach(this::samplesUpTo));
        });
  }

  private void samplesUpTo(Answer last) {
    long end = last.get(0).number();
    in.add(Aspect.LAST_SAMPLE, last.get(1).decimal());
    in.pages(
        0L,
        (from, count) -> List.of("TS.RANGE", in.key(), from, end, "COUNT", count),
        (_, page) -> {
          long time = end;
          for (Answer sample : page.items()) {
            time = sample.get(0).number();
            in.add(Aspect.SAMPLES, time, sample.get(1).decimal());
          }
          return time < end ? time + 1 : null;
        });
  }

  /** Reads a Bloom or cuckoo filter, whose commands have this prefix. */
  void filter(String prefix) {
    in.ask(
        prefix + ".INFO",
        info -> {
          // An empty cuckoo filter has no chunks, so its header is missing too.
          if (prefix.equals("CF")) {
            settings(info, "Number of buckets", "Bucket size", "Expansion rate", "Max iterations");
          }
          long chunkBytes = Math.min(info.field("Size").number(), FILTER_CHUNK_BYTES_MAX);
          chunks(prefix + ".SCANDUMP", 0, chunkBytes, Reading.newDigest());
        });
  }

  /** Digests the chunks as one sequence, because each server chooses their size. */
  private void chunks(String command, long position, long chunkBytes, MessageDigest digest) {
    in.ask(
        List.of(command, in.key(), position),
        chunkBytes,
        chunk -> {
          if (chunk.get(0).number() == 0) {
            in.add(Aspect.VALUE, HexFormat.of().formatHex(digest.digest()));
          } else {
            digest.update(chunk.get(1).text().getBytes(ISO_8859_1));
            chunks(command, chunk.get(0).number(), chunkBytes, digest);
          }
        });
  }

  /** Only DUMP shows the counters. */
  void countMin() {
    in.ask(
        "CMS.INFO",
        info -> {
          long bytes = info.field("width").number() * info.field("depth").number() * Integer.BYTES;
          in.ask(
              List.of("DUMP", in.key()), bytes, dump -> counters(dump.text().getBytes(ISO_8859_1)));
        });
  }

  /** Decodes the payload, because each server compresses it in its own way. */
  private void counters(byte[] dump) {
    try (Region copy = new Region(dump.length + 1L);
        DumpPayload payload = new DumpPayload()) {
      Memory.put(copy.address(), dump, 0, dump.length);
      if (payload.decode(copy.address(), dump.length) != DumpPayload.Verdict.SOUND
          || payload.type() != ModuleRdb.TYPE) {
        throw new IllegalArgumentException("not a module's value");
      }
      ValueSource from = payload.source();
      in.add(
          Aspect.SETTINGS,
          from.number(),
          ModuleRdb.readUnsigned(from),
          ModuleRdb.readUnsigned(from));
      long total = ModuleRdb.readUnsigned(from);
      ModuleRdb.readString(from);
      MessageDigest digest = Reading.newDigest();
      digest.update(Memory.view(from.address(), (int) from.bytes()));
      in.add(Aspect.VALUE, total, HexFormat.of().formatHex(digest.digest()));
    } catch (IOException e) {
      throw new IllegalArgumentException(e);
    }
  }

  void topK() {
    in.ask("TOPK.INFO", info -> settings(info, "k", "width", "depth", "decay"));
    in.ask(
        List.of("TOPK.LIST", in.key(), "WITHCOUNT"),
        list -> {
          in.add(Aspect.TOP_LENGTH, list.size());
          for (int i = 0; i < list.size(); i += 2) {
            in.add(Aspect.TOP_ITEMS, list.get(i).text());
            in.add(Aspect.ESTIMATES, list.get(i).text(), list.get(i + 1).text());
          }
        });
  }

  void tDigest() {
    in.ask(
        "TDIGEST.INFO",
        info -> {
          settings(info, "Compression");
          in.add(Aspect.VALUE, info.field("Observations").decimal());
        });
    in.ask("TDIGEST.MIN", min -> in.add(Aspect.VALUE, "min", min.decimal()));
    in.ask("TDIGEST.MAX", max -> in.add(Aspect.VALUE, "max", max.decimal()));
    List<Object> percentiles = new ArrayList<>(List.of("TDIGEST.QUANTILE", in.key()));
    IntStream.range(1, 100).forEach(percent -> percentiles.add(percent / 100.0));
    in.ask(
        percentiles,
        values -> in.add(Aspect.ESTIMATES, values.items().stream().map(Answer::decimal).toArray()));
  }

  void unknownType() {
    in.ask(
        List.of("MEMORY", "USAGE", in.key()),
        bytes ->
            in.ask(
                List.of("DUMP", in.key()),
                bytes.number(),
                dump -> in.add(Aspect.SERIALIZATION, dump.text())));
  }

  private void settings(Answer info, String... numericFields) {
    for (String name : numericFields) {
      in.add(Aspect.SETTINGS, name, info.field(name).decimal());
    }
  }
}
