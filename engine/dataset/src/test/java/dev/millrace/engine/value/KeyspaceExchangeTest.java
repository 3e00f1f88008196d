package dev.millrace.engine.value;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Form;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.KeyspaceClock;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlabAllocator;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests {@link Keyspace#exchange}, in which one keyspace takes over the entries and the off-heap
 * memory of another.
 */
@ParameterizedClass
@EnumSource(Form.class)
class KeyspaceExchangeTest {
  private final Form form;

  KeyspaceExchangeTest(Form form) {
    this.form = form;
  }

  /** A keyspace with its value types and its own allocator. */
  private static final class Holder {
    final SlabAllocator memory = new SlabAllocator();
    final Keyspace keyspace;
    final ValueTypes types;

    Holder(Form form) {
      SplittableRandom random = new SplittableRandom(1);
      keyspace = new Keyspace(memory, KeyspaceClock.of(() -> 0), random, 4, form.hashing());
      types = new ValueTypes(memory, new ChosenLimits(), keyspace);
    }

    void set(int database, String key, String value) {
      byte[] bytes = (key + value).getBytes(StandardCharsets.UTF_8);
      try (Region region = new Region(bytes.length)) {
        Memory.put(region.address(), bytes, 0, bytes.length);
        keyspace
            .database(database)
            .setString(
                region.address(),
                key.length(),
                keyspace.hash(region.address(), key.length()),
                region.address() + key.length(),
                value.length(),
                Database.NO_EXPIRY);
      }
    }

    boolean delete(int database, String key) {
      byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
      try (Region region = new Region(bytes.length)) {
        Memory.put(region.address(), bytes, 0, bytes.length);
        return keyspace
            .database(database)
            .delete(region.address(), bytes.length, keyspace.hash(region.address(), bytes.length));
      }
    }
  }

  @Test
  void anEmptyKeyspaceShouldUseMemoryOnlyForItsHashTables() {
    Holder empty = new Holder(form);
    assertThat(empty.memory.usedBytes()).isEqualTo(empty.keyspace.tableBytes());
    empty.keyspace.close();
    empty.types.close();
    empty.memory.close();
  }

  @Test
  void shouldSwapAllEntriesWithAnotherKeyspace() {
    Holder served = new Holder(form);
    Holder incoming = new Holder(form);
    for (int i = 0; i < 5000; i++) {
      served.set(0, "old:" + i, "v".repeat(i % 700));
    }
    for (int i = 0; i < 3000; i++) {
      incoming.set(i % 2, "new:" + i, "w".repeat(i % 900));
    }
    incoming.set(2, "large", "x".repeat(1 << 20));
    served.keyspace.database(0).flush(true);
    served.set(0, "old:again", "v");
    long used = incoming.memory.usedBytes();

    served.keyspace.exchange(incoming.keyspace);

    assertThat(served.memory.usedBytes()).isEqualTo(used);
    assertThat(served.keyspace.database(0).size()).isEqualTo(1500);
    assertThat(served.keyspace.database(1).size()).isEqualTo(1500);
    assertThat(served.keyspace.lazyFree().isIdle()).isTrue();
    incoming.memory.abandon();
    incoming.types.close();
    // The "served" keyspace has taken over the entries of "incoming". Check that it can overwrite
    // and free them, although it did not allocate them.
    for (int i = 0; i < 3000; i++) {
      served.set(i % 2, "new:" + i, "y".repeat(i % 300));
      served.set(3, "more:" + i, "z");
    }
    for (int i = 0; i < 3000; i++) {
      assertThat(served.delete(i % 2, "new:" + i)).isTrue();
    }
    served.keyspace.close();
    served.types.close();
    served.memory.close();
  }
}
