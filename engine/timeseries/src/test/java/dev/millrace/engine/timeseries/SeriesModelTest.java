package dev.millrace.engine.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.debug.KeyDigests;
import dev.millrace.engine.snapshot.Crc64;
import dev.millrace.engine.snapshot.ModuleTypeModel;
import dev.millrace.engine.timeseries.store.Aggregator;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks random writes against a sorted map, a replica, and a twin without snapshots. */
@Tag("slow")
class SeriesModelTest {
  @ParameterizedTest
  @ValueSource(strings = {"COMPRESSED", "UNCOMPRESSED"})
  void samplesAndAggregatesShouldEqualThoseOfASortedMap(String encoding) {
    SplittableRandom random = new SplittableRandom(1);
    TreeMap<Long, Long> model = new TreeMap<>();
    try (SeriesRunner series = new SeriesRunner()) {
      series.play(
          "TS.CREATE k CHUNK_SIZE 128 DUPLICATE_POLICY SUM ENCODING "
              + encoding
              + "\nTS.CREATE sums\nTS.CREATERULE k sums AGGREGATION sum 50");
      for (int i = 1; i <= 2000; i++) {
        long time = random.nextLong(1L << random.nextInt(8, random.nextInt(20) == 0 ? 63 : 13));
        if (random.nextInt(30) == 0) {
          Map<Long, Long> range = model.subMap(time, true, time + time / 4, true);
          series.play("TS.DEL k %d %d -> :%d".formatted(time, time + time / 4, range.size()));
          range.clear();
        } else {
          long value = random.nextLong() >> random.nextInt(24, 64);
          series.play("TS.ADD k %d %d -> :%d".formatted(time, value, time));
          model.merge(time, value, Long::sum);
        }
        if (i % 200 == 0) {
          TreeMap<Long, Long> sums = new TreeMap<>();
          model.forEach((at, value) -> sums.merge(at - at % 50, value, Long::sum));
          series.play("TS.RANGE k - + -> " + replyOf(model));
          series.play(
              "TS.REVRANGE k 0 "
                  + time
                  + " -> "
                  + replyOf(model.headMap(time, true).descendingMap()));
          series.play("TS.RANGE k - + AGGREGATION sum 50 -> " + replyOf(sums));
          series.play("TS.RANGE sums - + LATEST -> " + replyOf(sums));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"COMPRESSED", "UNCOMPRESSED"})
  void runsOfLateSamplesAndRangesWithACountShouldMatchASortedMap(String encoding) {
    SplittableRandom random = new SplittableRandom(4);
    TreeMap<Long, Long> model = new TreeMap<>();
    try (SeriesRunner series = new SeriesRunner()) {
      series.play("TS.CREATE k CHUNK_SIZE 256 DUPLICATE_POLICY LAST ENCODING " + encoding);
      for (int run = 0; run < 300; run++) {
        long time = random.nextLong(1000);
        for (int left = random.nextInt(12); left > 0; left--, time += random.nextInt(3)) {
          long value = random.nextLong(1L << random.nextInt(30));
          value = random.nextBoolean() ? value : model.getOrDefault(time, value);
          series.play("TS.ADD k %d %d -> :%d".formatted(time, value, time));
          model.put(time, value);
        }
        if (random.nextInt(8) == 0) {
          series.play("TS.DEL k %d %d".formatted(Math.max(0, time - 20), time));
          model.subMap(time - 20, true, time, true).clear();
        }
        long from = Math.max(0, time + random.nextInt(-10, 10));
        int count = random.nextInt(1, 150);
        String forward = "TS.RANGE k %d + COUNT %d".formatted(from, count);
        series.play(forward + " -> " + replyOf(model.tailMap(from), count, Long.MAX_VALUE));
        series.play(
            forward + " FILTER_BY_VALUE 0 99 -> " + replyOf(model.tailMap(from), count, 99));
        series.play(
            "TS.REVRANGE k - %d COUNT %d -> ".formatted(from, count)
                + replyOf(model.headMap(from, true).descendingMap(), count, Long.MAX_VALUE));
      }
      series.play("TS.RANGE k - + -> " + replyOf(model));
    }
  }

  private static String replyOf(Map<Long, Long> samples, int count, long valueMax) {
    Map<Long, Long> first = new LinkedHashMap<>();
    samples.entrySet().stream()
        .filter(sample -> sample.getValue() <= valueMax)
        .limit(count)
        .forEach(sample -> first.put(sample.getKey(), sample.getValue()));
    return replyOf(first);
  }

  private static String replyOf(Map<Long, Long> samples) {
    StringBuilder reply = new StringBuilder("*" + samples.size());
    samples.forEach((time, value) -> reply.append(" *2 :").append(time).append(" +").append(value));
    return reply.toString();
  }

  @Test
  void l5_aReplicaWithOtherDefaultsAndAnotherClockShouldHoldTheSameBytes() throws Exception {
    SplittableRandom random = new SplittableRandom(2);
    try (SeriesRunner master = new SeriesRunner();
        SeriesRunner replica =
            SeriesRunner.replica("ts-retention-policy=5,ts-compaction-policy=min:7m:1d")) {
      master.configure(
          "ts-duplicate-policy",
          "last",
          "ts-ignore-max-time-diff",
          "3",
          "ts-ignore-max-val-diff",
          "20",
          "ts-compaction-policy",
          "twa:50m:1s");
      for (int i = 0; i < 2000; i++) {
        master.runner.setMillis(i);
        master.run(request(random, i));
        replica.applyStreamOf(master);
        if (i % 20 == 0) {
          assertThat(replica.digests()).isEqualTo(master.digests());
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void shouldSnapshotConsistentlyDuringWritesAndDefragmentation(long seed, @TempDir Path directory)
      throws Exception {
    int[] now = {0};
    Function<SplittableRandom, List<Object>> writes =
        random -> {
          String request = request(random, now[0] += 30).replace("*", "" + now[0]);
          return List.of(
              (Object[])
                  (request.startsWith("TS.MADD") ? request + burst(random, now[0]) : request)
                      .split(" ", -1));
        };
    try (ModuleTypeModel model = new ModuleTypeModel(seed, SeriesPlugin::new, writes)) {
      for (int round = 0; round < 4; round++) {
        model.checkSnapshot(directory.resolve(round + ".rdb"));
      }
    }
  }

  /** Makes one series large enough to be saved in several slices. */
  private static String burst(SplittableRandom random, int now) {
    StringBuilder samples = new StringBuilder();
    for (int i = 0; i < 100; i++) {
      samples
          .append(" k2 ")
          .append(random.nextInt(now + 1))
          .append(' ')
          .append(random.nextDouble());
    }
    return samples.toString();
  }

  private static String request(SplittableRandom random, int now) {
    String key = ModuleTypeModel.KEYS.get(random.nextInt(3));
    String other = ModuleTypeModel.KEYS.get(random.nextInt(2));
    int late = random.nextInt(now + 1);
    String value = random.nextInt(30) == 0 ? "nan" : "" + random.nextInt(100);
    return switch (random.nextInt(24)) {
      case 0 ->
          "TS.CREATERULE %s %s AGGREGATION %s 40"
              .formatted(
                  key, other, Aggregator.ALL.get(random.nextInt(Aggregator.ALL.size())).word);
      case 1 -> random.nextBoolean() ? "RENAME k0 k1" : "TS.DELETERULE " + key + " " + other;
      case 2 -> "TS.ALTER %s RETENTION %d LABELS a %d".formatted(other, late, late % 2);
      case 3, 4 -> "TS.DEL %s %d %d".formatted(key, late, late + now / 20);
      case 5 -> "TS.INCRBY %s 1 TIMESTAMP * CHUNK_SIZE 48".formatted(key);
      case 6 -> "TS.MGET WITHLABELS FILTER a=1";
      case 7, 8, 9, 10 -> "TS.MADD %s * %s missing 1 1 %s %d 1".formatted(key, value, other, late);
      case 11, 12, 13, 14 ->
          "TS.ADD %s %d %s CHUNK_SIZE 48 ON_DUPLICATE %s"
              .formatted(key, late, value, random.nextBoolean() ? "BLOCK" : "SUM");
      default -> "TS.ADD %s * %s CHUNK_SIZE 48 LABELS a 1".formatted(key, value);
    };
  }

  @Test
  void aCorruptPayloadShouldBeRefusedOrGiveAUsableSeries() {
    SplittableRandom random = new SplittableRandom(3);
    try (SeriesRunner series = new SeriesRunner()) {
      series.play(
          "TS.CREATE k2 CHUNK_SIZE 256 LABELS a b\nTS.CREATE d\nTS.CREATERULE k2 d AGGREGATION twa 9\nTS.MADD"
              + burst(random, 40));
      byte[] sound =
          KeyDigests.dump(series.runner.keyspace()).stream()
              .filter(each -> each.size() > 2 && each.get(1).length == 2)
              .findAny()
              .orElseThrow()
              .get(3);
      int refused = 0;
      for (int i = 0; i < 1500; i++) {
        byte[] payload = sound.clone();
        int end = payload.length - Long.BYTES;
        payload[random.nextInt(10, end - 2)] ^= (byte) (1 << random.nextInt(8));
        ByteBuffer.wrap(payload)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putLong(end, Crc64.update(Crc64.EMPTY, payload, 0, end));
        if (series.runner.wire("RESTORE", "k2", 0, payload, "REPLACE").startsWith("-")) {
          refused++;
        } else {
          series.play(
              "TS.ALTER k2 RETENTION 0\nTS.ADD k2 20 7 ON_DUPLICATE LAST\nTS.DEL k2 5 19\nTS.RANGE k2 5 20 -> *1 *2 :20 +7");
        }
      }
      assertThat(refused).isBetween(100, 1400);
    }
  }
}
