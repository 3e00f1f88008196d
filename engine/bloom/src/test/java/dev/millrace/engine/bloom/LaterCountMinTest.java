package dev.millrace.engine.bloom;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.engine.value.StockSource;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The count-min sketches of Redis 8.12, with payloads made from the description of its encoding.
 */
class LaterCountMinTest {
  @AutoClose private final Store store = new Store();

  /** Restores the sketch {@code k} as {@code later}, in encoding 1 and without a checksum. */
  private String restoreWithCellSize(int bytes) {
    store.run("CMS.INITBYDIM k 20 3;CMS.INCRBY k a 7");
    StringBuilder payload = new StringBuilder(new String(store.dump("k"), ISO_8859_1));
    payload.setCharAt(9, '\1');
    payload.insert(16, "\2" + (char) bytes).setLength(payload.length() - 10);
    return store.runner.wire(
        "RESTORE", "later", 0, (payload + "\21" + "\0".repeat(9)).getBytes(ISO_8859_1));
  }

  @Test
  void theDefaultCellSizeShouldLoadAndBeSavedInTheEarlierEncoding() {
    assertThat(restoreWithCellSize(4)).startsWith("+OK");
    assertThat(store.dump("later")).isEqualTo(store.dump("k"));
  }

  @Test
  void anotherCellSizeShouldBeNamed() {
    assertThat(restoreWithCellSize(2)).contains("CELL_SIZE 2, in key \"later\"");
  }

  @ParameterizedTest
  @CsvSource({
    "81000, '', :4294967295 :1",
    "81200, '', :7 :1",
    "-1, 8.10.3, :4294967295 :1",
    "-1, 8.12.0, :7 :1"
  })
  void anOverflowShouldDoWhatItDidOnTheMaster(long version, String ofBase, String counts)
      throws IOException {
    store
        .runner
        .keyspace()
        .sourceFacts(
            ModuleTypes.factsOf(
                new StockSource() {
                  @Override
                  public String baseVersion() {
                    return ofBase;
                  }

                  @Override
                  public long moduleVersion(String name) {
                    return version;
                  }

                  @Override
                  public String ownSetting(String directive) {
                    return "";
                  }
                }));
    store.runner.client().masterOrInternal(true);

    store.run("CMS.INITBYDIM k 200 3;CMS.INCRBY k a 7 a 4294967290 b 1");

    assertThat(store.run("CMS.QUERY k a b")).isEqualTo(counts);

    try (Store replica = new Store()) {
      for (List<String> effect : store.runner.takeStreamArguments()) {
        if (effect.get(1).startsWith("CMS")) {
          replica.runner.wire(effect.subList(1, effect.size()).toArray());
        }
      }
      assertThat(replica.run("CMS.QUERY k a b")).isEqualTo(counts);
    }
  }
}
