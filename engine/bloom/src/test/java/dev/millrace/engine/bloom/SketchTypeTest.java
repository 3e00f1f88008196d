package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.snapshot.Crc64;
import dev.millrace.engine.snapshot.ModuleTypeModel;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What holds for all five types. */
@Tag("slow")
class SketchTypeTest {
  private final SplittableRandom random = new SplittableRandom(88);
  private final Store master = new Store();
  private final Store replica = new Store();

  @AfterEach
  void close() {
    master.close();
    replica.close();
  }

  @ParameterizedTest
  @EnumSource
  void l5_aReplicaShouldEqualItsMasterWhateverIsReadOrReloaded(Kind kind) {
    master.run(kind.create("k", 4));
    for (int i = 0; i < 400; i++) {
      master.run(kind.write("k", random) + ";" + kind.read("k", random));
      replica.follow(master);
      if (i % 37 == 0) {
        assertThat(replica.runner.wire("RESTORE", "k", 0, replica.dump("k"), "REPLACE"))
            .startsWith("+OK");
      }
    }
    assertThat(replica.dump("k")).isEqualTo(master.dump("k"));
  }

  @ParameterizedTest
  @EnumSource(names = "BLOOM", mode = EnumSource.Mode.EXCLUDE)
  void aSnapshotShouldHoldTheValuesAtItsStart(Kind kind, @TempDir Path directory) throws Exception {
    try (ModuleTypeModel model =
        new ModuleTypeModel(
            1,
            BloomPlugin::new,
            drawn -> List.of((Object[]) smallOrLargeWrite(kind, drawn).split(" ", -1)))) {
      for (int round = 0; round < 3; round++) {
        model.checkSnapshot(directory.resolve(round + ".rdb"));
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aCopyShouldBePropagatedWithoutNeedingItsSource(Kind kind) {
    master.run(kind.create("k", 4) + ";" + kind.add("k", random));
    master.runner.takeStream();
    replica.run("SET c old");
    master.run("COPY k c REPLACE");
    replica.follow(master);
    assertThat(replica.dump("c")).isEqualTo(master.dump("k"));
    assertThat(replica.run("TTL c")).isEqualTo(":-1");

    master.run("PEXPIREAT k 9000000000000;COPY k k DB 1");
    List<String> effect = master.runner.takeStreamArguments().getLast();
    assertThat(effect).startsWith("1", "RESTORE", "k", "9000000000000").endsWith("ABSTTL");
  }

  @Test
  void aCopyThatNoRestoreCanCarryShouldBeRefused() {
    master.run("CMS.INITBYDIM k 70000000 2;SET c old");
    assertThat(master.run("COPY k c REPLACE")).startsWith("-ERR not supported for this module key");
    assertThat(master.run("TYPE c")).isEqualTo("+string");
  }

  private static String smallOrLargeWrite(Kind kind, SplittableRandom random) {
    String large = ModuleTypeModel.KEYS.getLast();
    String small = ModuleTypeModel.KEYS.get(random.nextInt(2));
    if (kind == Kind.CUCKOO) {
      // Any addition may create the filter. Repeating an item makes it grow, and deleting that
      // shrinks it.
      return switch (random.nextInt(8)) {
        case 0 -> "CF.INSERT " + large + " CAPACITY 100000 ITEMS x x " + random.nextInt();
        case 1, 2 -> "CF.DEL " + large + " x";
        default -> kind.write(small, random);
      };
    }
    return switch (random.nextInt(8)) {
      case 0 -> kind.create(small, 4);
      case 1 -> kind.create(large, kind == Kind.COUNT_MIN ? 50_000 : 5000);
      case 2, 3 -> kind.write(small, random);
      case 4 ->
          kind.add(large, random)
              + random
                  .ints(200, 0, 9999)
                  .mapToObj(item -> " " + item)
                  .collect(Collectors.joining());
      default -> kind.write(large, random);
    };
  }

  @ParameterizedTest
  @EnumSource(names = "T_DIGEST", mode = EnumSource.Mode.EXCLUDE)
  void l6_aLargeValueShouldBeFreedInSlices(Kind kind) {
    assertThat(
            master.run(
                kind.create(
                    "k",
                    switch (kind) {
                      case TOP_K -> 100_000;
                      case COUNT_MIN -> 5_000_000;
                      default -> 40_000_000;
                    })))
        .isEqualTo("+OK");
    master.run(kind.add("k", random) + ";DEL k");
    int slices = 1;
    while (master.runner.keyspace().lazyFreeSlice(0)) {
      slices++;
    }
    assertThat(slices).isGreaterThan(2);
    assertThat(master.runner.keyspace().usedBytes()).isLessThan(100_000);
  }

  @Test
  void garbageShouldNotMakeASketchBeRefused() {
    master.runner.keyspace().softLimit(40 << 20);
    master.run("CMS.INITBYDIM old 8000000 1;UNLINK old");
    assertThat(master.runner.keyspace().usedBytes()).isGreaterThan(30_000_000);
    assertThat(master.run("CMS.INITBYDIM new 8000000 1")).startsWith("+OK");
    assertThat(master.run("CMS.INITBYDIM another 8000000 1")).startsWith("-");
  }

  @ParameterizedTest
  @EnumSource
  void aSizeThatCannotFitShouldBeRefused(Kind kind) {
    master.runner.keyspace().softLimit(1 << 20);
    long before = master.runner.keyspace().usedBytes();
    for (long size : new long[] {2_000_000, 1L << 32, 1L << 61, Long.MAX_VALUE}) {
      assertThat(master.run(kind.create("k", size))).startsWith("-");
    }
    assertThat(master.runner.keyspace().usedBytes()).isEqualTo(before);
    assertThat(master.runner.takeStream()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BF.RESERVE k 1e-100 2 EXPANSION 32768;BF.MADD k a b c d",
        "CF.RESERVE k 64 EXPANSION 32768;CF.INSERT k ITEMS a a a a a b"
      })
  void l5_itemsThatWereRefusedForLackOfMemoryShouldNotReachAReplica(String commands) {
    master.runner.keyspace().softLimit(1 << 20);
    assertThat(master.run(commands)).matches("(:1 )+-ERR .*");
    replica.follow(master);
    assertThat(replica.dump("k")).isEqualTo(master.dump("k"));
  }

  @ParameterizedTest
  @EnumSource
  void aCorruptPayloadShouldChangeNothingOrGiveAUsableValue(Kind kind) {
    master.run(kind.create("k", 4) + ";" + kind.add("k", random) + ";" + kind.add("k", random));
    byte[] valid = master.dump("k");
    int refused = 0;
    for (int i = 0; i < 600; i++) {
      byte[] corrupt = valid.clone();
      corrupt[random.nextInt(10, valid.length - 10)] ^= (byte) (1 << random.nextInt(8));
      int end = valid.length - Long.BYTES;
      ByteBuffer.wrap(corrupt)
          .order(ByteOrder.LITTLE_ENDIAN)
          .putLong(end, Crc64.update(Crc64.EMPTY, corrupt, 0, end));
      master.run("COPY k c REPLACE");
      String reply = master.runner.wire("RESTORE", "c", 0, corrupt, "REPLACE");
      if (reply.startsWith("-")) {
        assertThat(reply).startsWith("-ERR Bad data format");
        assertThat(master.dump("c")).isEqualTo(valid);
        refused++;
      } else {
        master.run(kind.write("c", random) + ";" + kind.read("c", random));
        assertThat(master.runner.wire("RESTORE", "c", 0, master.dump("c"), "REPLACE"))
            .startsWith("+OK");
      }
    }
    assertThat(refused).isBetween(50, 599);
  }

  @ParameterizedTest
  @EnumSource
  void addingAndQueryingShouldNotAllocate(Kind kind) {
    master.run(kind.create("k", 1000));
    for (String command :
        List.of(
            kind.read("k", random), kind == Kind.CUCKOO ? "CF.ADDNX k a" : kind.add("k", random))) {
      byte[] request = CommandRunner.encode((Object[]) command.split(" ", -1));
      master.runner.client().allocatedBytes(1000, request);
      assertThat(master.runner.client().allocatedBytes(1000, request)).as(command).isLessThan(8000);
    }
  }
}
