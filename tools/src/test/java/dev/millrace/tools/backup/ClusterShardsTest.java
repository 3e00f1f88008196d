package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.LostShard;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.backup.ClusterShards.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterShardsTest {
  @TempDir Path root;

  private static Node master(String name) {
    return new Node(name.repeat(40), "", "-", true, true);
  }

  private static Node replica(String name, String master) {
    return new Node(name.repeat(40), "", master.repeat(40), false, true);
  }

  private ClusterShards ofTwoShards() throws IOException {
    ClusterShards shards = new ClusterShards(DirectoryDestination.open(root));
    shards.update(List.of(master("a"), master("b")), 1000);
    return shards;
  }

  private List<String> lost() throws IOException {
    return LostShard.allAt(new DirectoryLocation(root), Long.MAX_VALUE, Long.MAX_VALUE).stream()
        .map(lost -> lost.shard().name())
        .toList();
  }

  @Test
  void shouldReportNoDataLossIfAShardGaveAwayItsSlotsBeforeLeaving() throws IOException {
    ClusterShards shards = ofTwoShards();
    shards.update(List.of(replica("a", "b"), master("b")), 2000);

    assertThat(shards.update(List.of(master("a")), 3000)).containsOnlyKeys("shard-bbbbbbbb");
    assertThat(lost()).isEmpty();
  }

  @Test
  void shouldReportDataLossIfAShardLeavesTheClusterWhileOwningSlots() throws IOException {
    ofTwoShards().update(List.of(master("b")), 2000);

    assertThat(lost()).containsExactly("shard-aaaaaaaa");
  }

  @Test
  void shouldReportDataLossUntilTheOperatorConfirmsThatARemovedShardWasEmpty() throws IOException {
    ofTwoShards().update(List.of(replica("a", "b"), master("b")), 100_000);
    assertThat(lost()).containsExactly("shard-aaaaaaaa");

    assertThat(CommandLineRun.of("backup", "settle", root, "shard-aaaaaaaa", "--drained").status())
        .isZero();
    assertThat(LostShard.allAt(new DirectoryLocation(root), 100_000, 100_000)).isEmpty();
  }

  @Test
  void replacingTheWholeClusterShouldReportNoLostShards() throws IOException {
    ofTwoShards().update(List.of(master("c")), 100_000);

    assertThat(lost()).isEmpty();
    assertThat(ShardList.replacementsUpTo(new DirectoryLocation(root), 99_999)).isEmpty();
    assertThat(ShardList.replacementsUpTo(new DirectoryLocation(root), 100_000)).hasSize(1);
  }
}
