package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests cluster hash slots, and how the slot is embedded in a key's hash. */
class SlotHashingTest {
  private final SlabAllocator memory = new SlabAllocator();

  @AfterEach
  void close() {
    memory.close();
  }

  /** Copies the key into an exactly sized block, so that an out-of-bounds read fails. */
  private long withKey(String key, LongUnaryOperator function) {
    byte[] bytes = key.getBytes(StandardCharsets.ISO_8859_1);

    long address = memory.allocate(Math.max(1, bytes.length));
    Memory.put(address, bytes, 0, bytes.length);
    long result = function.applyAsLong(address);
    memory.free(address);
    return result;
  }

  private int slot(String key) {
    return (int) withKey(key, address -> SlotHashing.slot(address, key.length()));
  }

  /** A bitwise reference implementation of CRC16. */
  private static int slowCrc(String text) {
    int crc = 0;
    for (int i = 0; i < text.length(); i++) {
      crc ^= text.charAt(i) << 8;
      for (int bit = 0; bit < 8; bit++) {
        crc = (crc & 0x8000) == 0 ? crc << 1 : crc << 1 ^ 0x1021;
      }
    }
    return crc & 0xffff;
  }

  @Test
  void shouldMatchTheCrcTestVectorInTheRedisDocs() {
    assertThat(withKey("123456789", address -> Crc16.of(address, 9))).isEqualTo(0x31c3);
  }

  @ParameterizedTest
  @CsvSource({
    "foo, 12182",
    "bar, 5061",
    "'', 0",
    "{foo}, 12182",
    "{foo}bar, 12182",
    "a{foo}b{bar}, 12182",
    "a}{foo}, 12182",
  })
  void shouldComputeTheSlotsOfWellKnownKeys(String key, int slot) {
    assertThat(slot(key)).isEqualTo(slot);
  }

  @Test
  void shouldMapKeysWithTheSameHashTagToTheSameSlot() {
    assertThat(slot("{user1000}.following")).isEqualTo(slot("{user1000}.followers"));
    assertThat(slot("{user1000}.following")).isEqualTo(slot("user1000"));
  }

  @ParameterizedTest
  @CsvSource({"foo{}{bar}", "foo{bar", "foo}bar{", "{}", "{", "}{", "foo{}"})
  void shouldHashTheWholeKeyIfItHasNoHashTag(String key) {
    assertThat(slot(key)).isEqualTo(slowCrc(key) & SlotHashing.SLOTS - 1);
  }

  @Test
  void shouldUseOnlyTheFirstHashTag() {
    assertThat(slot("foo{{bar}}zap")).isEqualTo(slot("{bar"));
    assertThat(slot("foo{bar}{zap}")).isEqualTo(slot("bar"));
  }

  @Test
  void shouldMatchTheReferenceImplementationForRandomKeys() {
    SplittableRandom random = new SplittableRandom(3);
    for (int i = 0; i < 20_000; i++) {
      StringBuilder built = new StringBuilder();
      int length = random.nextInt(60);
      for (int j = 0; j < length; j++) {
        int draw = random.nextInt(40);
        built.append(draw == 0 ? '{' : draw == 1 ? '}' : (char) random.nextInt(256));
      }
      String key = built.toString();
      int open = key.indexOf('{');
      int close = open < 0 ? -1 : key.indexOf('}', open);
      String hashed = close > open + 1 ? key.substring(open + 1, close) : key;
      assertThat(slot(key)).as(key).isEqualTo(slowCrc(hashed) & SlotHashing.SLOTS - 1);
    }
  }

  @Test
  void shouldStoreTheSlotInTheHighBitsOfTheHash() {
    SplittableRandom random = new SplittableRandom(4);
    for (int i = 0; i < 1_000; i++) {
      String key = "key:" + random.nextLong();
      long hash = withKey(key, address -> SlotHashing.KEYS.hash(address, key.length()));
      long plain = withKey(key, address -> KeyHashing.PLAIN.hash(address, key.length()));
      assertThat(SlotHashing.slotOf(hash)).isEqualTo(slot(key));
      assertThat(hash << SlotHashing.SLOT_BITS).isEqualTo(plain << SlotHashing.SLOT_BITS);
    }
  }
}
