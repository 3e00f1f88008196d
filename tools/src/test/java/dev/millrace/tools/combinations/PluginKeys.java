package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.combinations.Deployment.Shard;
import java.util.List;

/** A key of each type that a plugin adds, for one release to write and another to read. */
record PluginKeys(String name) {
  static final String KEY_PREFIX = "plugin-key:";

  /** In each request, {@code %s} stands for the key. */
  private record Sample(List<String> writes, String read, String reply) {}

  private static final List<Sample> SAMPLES =
      List.of(
          new Sample(List.of("JSON.SET %s $ [7]"), "JSON.GET %s", "[7]"),
          new Sample(List.of("TS.ADD %s 1 7"), "TS.GET %s", "[1, 7]"),
          new Sample(List.of("BF.ADD %s item"), "BF.EXISTS %s item", "1"),
          new Sample(List.of("CF.ADD %s item"), "CF.COUNT %s item", "1"),
          new Sample(
              List.of("CMS.INITBYDIM %s 10 2", "CMS.INCRBY %s item 7"), "CMS.QUERY %s item", "[7]"),
          new Sample(List.of("TOPK.RESERVE %s 3", "TOPK.ADD %s item"), "TOPK.LIST %s", "[item]"),
          new Sample(List.of("TDIGEST.CREATE %s", "TDIGEST.ADD %s 7"), "TDIGEST.MAX %s", "7"));

  void write(Shard shard) {
    Server master = shard.master();
    for (Sample sample : SAMPLES) {
      sample.writes().forEach(write -> run(master, sample, write));
    }
    shard.awaitReplication();
  }

  void check(Shard shard) {
    Server master = shard.master();
    for (Sample sample : SAMPLES) {
      assertThat(run(master, sample, sample.read()))
          .as(sample.read(), name)
          .isEqualTo(sample.reply());
    }
  }

  void delete(Shard shard) {
    Server master = shard.master();
    SAMPLES.forEach(sample -> run(master, sample, "DEL %s"));
  }

  private String run(Server master, Sample sample, String request) {
    return master.run((Object[]) request.replace("%s", key(master, sample)).split(" "));
  }

  /** Returns a key that the master does not redirect to another shard. */
  private String key(Server master, Sample sample) {
    return Workload.TAGS.stream()
        .map(tag -> KEY_PREFIX + name + ":" + SAMPLES.indexOf(sample) + "{" + tag + "}")
        .filter(key -> master.client().call("EXISTS", key) instanceof Long)
        .findFirst()
        .orElseThrow();
  }
}
