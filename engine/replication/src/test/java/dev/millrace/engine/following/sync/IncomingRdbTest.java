package dev.millrace.engine.following.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.RdbWriter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.channels.Channels;
import org.junit.jupiter.api.Test;

class IncomingRdbTest {
  private static byte[] rdb(long usedMemory, boolean isEmpty) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (RdbWriter writer = new RdbWriter(Channels.newChannel(file), false, true)) {
      writer.header(new RdbHeader("8.8.0", 0, usedMemory, null, true));
      if (!isEmpty) {
        writer.functionLibrary(new byte[1 << 20]);
      }
      writer.finish();
    }
    return file.toByteArray();
  }

  private static IncomingRdb incoming(byte[] bytes) {
    return new IncomingRdb(Channels.newChannel(new ByteArrayInputStream(bytes)));
  }

  @Test
  void theWholeRdbShouldFollowTheSizeFromItsHeader() throws IOException {
    byte[] bytes = rdb(5_000_000_000L, false);
    IncomingRdb rdb = incoming(bytes);
    assertThat(rdb.datasetBytes(false)).isEqualTo(5_000_000_000L);
    assertThat(Channels.newInputStream(rdb).readAllBytes()).isEqualTo(bytes);
  }

  @Test
  void theFigureOfAStockServerAndAMissingOneShouldBeUnknown() throws IOException {
    assertThat(incoming(rdb(1000, false)).datasetBytes(true)).isEqualTo(SecondDatasetRoom.UNKNOWN);
    assertThat(incoming(rdb(0, false)).datasetBytes(false)).isEqualTo(SecondDatasetRoom.UNKNOWN);
  }

  @Test
  void anRdbWithoutDataShouldTakeNothingWhateverItsHeaderSays() throws IOException {
    assertThat(incoming(rdb(1L << 40, true)).datasetBytes(false)).isZero();
  }

  @Test
  void aLinkThatBreaksInTheHeaderShouldDeliverItsBytesAndThenItsError() throws IOException {
    InputStream broken =
        new InputStream() {
          private boolean hasFailed;

          @Override
          public int read() throws IOException {
            return read(new byte[1], 0, 1);
          }

          @Override
          public int read(byte[] into, int offset, int length) throws IOException {
            if (hasFailed) {
              return -1;
            }
            hasFailed = true;
            throw new IOException("reset");
          }
        };
    InputStream start = new ByteArrayInputStream(rdb(1000, false), 0, 20);
    IncomingRdb rdb = new IncomingRdb(Channels.newChannel(new SequenceInputStream(start, broken)));
    assertThat(rdb.datasetBytes(false)).isEqualTo(SecondDatasetRoom.UNKNOWN);
    InputStream again = Channels.newInputStream(rdb);
    assertThat(again.readNBytes(20)).hasSize(20);
    assertThatThrownBy(again::read).hasMessage("reset");
  }
}
