package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.format.Manifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/**
 * Tests the marker lines in the manifest that stop stock Redis from loading an AOF that it would
 * misread.
 */
class StockBarrierTest {

  private static final String MANIFEST = Manifest.fileName(LogFixture.OPTIONS.name());

  private final TestStream stream = new TestStream(1);

  private static String manifest(MemoryStore store) {
    return new String(store.get(MANIFEST), StandardCharsets.US_ASCII);
  }

  @Test
  void shouldStopRedisFromLoadingAnAofWhoseManifestLacksASegment() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.writer.requestRoll(0);
    assertThat(manifest(fixture.store)).doesNotContain("/");

    fixture.writer.raiseBarrier();
    assertThat(manifest(fixture.store)).endsWith(Manifest.UNLISTED_LINE);

    fixture.writer.complete();
    assertThat(manifest(fixture.store)).doesNotContain("/").contains(fixture.lastSegment());
  }

  @Test
  void anAofShouldStayMarkedAsIncompatibleWithRedisUntilTheNextSnapshot() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    long misread = fixture.log.openSegmentStart();
    fixture.log.stockBarrier().misreadAt(misread);
    fixture.writer.raiseBarrier();
    fixture.writer.roll(0);
    LogFixture next =
        new LogFixture(fixture.store.copy(), fixture.ledger.reopened(), LogFixture.OPTIONS);
    assertThat(manifest(next.store)).endsWith(Manifest.misreadLine(misread));

    BaseDraft draft = next.log.drafts().newBase(stream.end(), 0);
    draft.write(ByteBuffer.allocate(10));
    draft.adopt();

    assertThat(manifest(next.store)).doesNotContain("/");
  }

  @Test
  void aSegmentShouldBeMarkedAlsoIfItIsFlaggedAfterItsFirstWrite() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    fixture.writer.raiseBarrier();
    long misread = fixture.log.openSegmentStart();

    fixture.log.stockBarrier().misreadAt(misread);
    fixture.writer.raiseBarrier();

    assertThat(manifest(fixture.store)).endsWith(Manifest.misreadLine(misread));
  }

  @Test
  void startupShouldRemoveAPartlyWrittenManifestLine() throws IOException {
    LogFixture fixture = LogFixture.threeSegments(stream);
    String whole = manifest(fixture.store);
    String line = Manifest.UNLISTED_LINE;
    for (int at = 0; at <= line.length(); at++) {
      String before = line.substring(0, at);
      String after = line.substring(at);
      for (String left :
          new String[] {before, before + "\0".repeat(after.length()), "\0".repeat(at) + after}) {
        MemoryStore store = fixture.store.copy();
        store.put(MANIFEST, (whole + left).getBytes(StandardCharsets.US_ASCII));

        SegmentedLog log = LogFixture.open(store, fixture.ledger.reopened(), LogFixture.OPTIONS);

        assertThat(log.recovery().end()).isEqualTo(stream.end());
        assertThat(manifest(store)).isEqualTo(whole);
      }
    }
  }
}
