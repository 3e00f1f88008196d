package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.process.ServerProcess;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares hash slots with CLUSTER KEYSLOT of a stock Redis. */
@Tag("server")
class KeySlotsBesideRedisTest {
  private static final int KEY_BYTES_MAX = 60;

  @Test
  void shouldComputeTheSameSlotsAsRedis() throws Exception {
    SplittableRandom random = new SplittableRandom(5);
    String busPort = Integer.toString(ServerProcess.freePort());
    try (RealRedis redis = RealRedis.start("--cluster-enabled", "yes", "--cluster-port", busPort);
        Region region = new Region(KEY_BYTES_MAX)) {
      for (int i = 0; i < 3_000; i++) {
        byte[] key = new byte[random.nextInt(KEY_BYTES_MAX)];
        for (int j = 0; j < key.length; j++) {
          int draw = random.nextInt(30);
          key[j] = (byte) (draw == 0 ? '{' : draw == 1 ? '}' : random.nextInt(256));
        }
        Memory.put(region.address(), key, 0, key.length);
        assertThat((long) SlotHashing.slot(region.address(), key.length))
            .as("key %d", i)
            .isEqualTo(redis.client().call("CLUSTER", "KEYSLOT", key));
      }
    }
  }
}
