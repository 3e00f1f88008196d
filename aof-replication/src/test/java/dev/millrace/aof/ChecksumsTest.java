package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.ledger.LedgerRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class ChecksumsTest {
  private final byte[] bytes = new byte[1 << 22];

  @Test
  void shouldEqualTheCrcOfTheConcatenationForAnySplit() {
    SplittableRandom random = new SplittableRandom(20261225);
    random.nextBytes(bytes);
    for (int i = 0; i < 500; i++) {
      int end = random.nextInt(1 << random.nextInt(23));
      int cut = random.nextInt(end + 1);
      assertThat(Checksums.combine(crc(0, cut), crc(cut, end), end - cut))
          .as("%d bytes, cut at %d", end, cut)
          .isEqualTo(crc(0, end));
    }
  }

  @Test
  void l8_aReopenedSegmentShouldGetAWholeFileChecksum() throws IOException {
    new SplittableRandom(7).nextBytes(bytes);
    LogFixture first = LogFixture.fresh();
    first.writer.write(ByteBuffer.wrap(bytes, 0, 100));
    first.writer.checkpoint(0);
    first.writer.write(ByteBuffer.wrap(bytes, 100, 200));
    first.writer.abandon();
    first.log.catalog().endAppending();

    DirectWriter second = new DirectWriter(first.log);
    second.write(ByteBuffer.wrap(bytes, 300, 400));
    second.roll(0);

    assertThat(first.ledger.all())
        .filteredOn(LedgerRecord.Sealed.class::isInstance)
        .extracting("crc32c")
        .containsExactly(crc(0, 700));
  }

  private int crc(int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, to - from);
    return (int) crc.getValue();
  }
}
