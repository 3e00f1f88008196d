package dev.millrace.engine.offline;

import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Loads the selected keys of an RDB file a few at a time, so that memory grows with the largest
 * value, but not with the file. Expired keys are included.
 *
 * <p>Owned by: one thread.
 */
public final class KeyBatches {
  private static final int BATCH_CHECKS = 8192;
  private static final long BATCH_BYTES = 4 << 20;

  /** Receives the batches. */
  @FunctionalInterface
  public interface Target {
    /** The keys are valid only during this call. There may be none. */
    void accept(PastKeys batch) throws IOException;
  }

  /**
   * What a file holds besides its keys.
   *
   * @param libraries the source code of each function library
   */
  public record Metadata(Map<String, String> aux, List<byte[]> libraries) {}

  private final PastKeys batch;
  private final KeySelection.Filter selected;
  private final Target target;
  private long emptyBytes;
  private int checks;

  private KeyBatches(PastKeys batch, KeySelection.Filter selected, Target target) {
    this.batch = batch;
    this.selected = selected;
    this.target = target;
  }

  /** Reads the whole file once. */
  public static Metadata read(RdbFile file, KeySelection selection, Target target)
      throws IOException {
    try (PastKeys batch = PastKeys.forBatches(selection);
        KeySelection.Filter selected = selection.new Filter()) {
      List<byte[]> libraries = new ArrayList<>();
      KeyspaceLoader loader =
          new KeyspaceLoader(batch.keyspace())
              .only(new KeyBatches(batch, selected, target)::check)
              .onFunctionLibrary(libraries::add);
      file.read(loader);
      target.accept(batch);
      return new Metadata(loader.aux(), libraries);
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Decides whether to load the next key, and first passes on the batch if that is full. */
  private boolean check(RdbEntry next) {
    if (++checks == BATCH_CHECKS || batch.usedBytes() - emptyBytes > BATCH_BYTES) {
      try {
        target.accept(batch);
      } catch (IOException e) {
        throw new UncheckedIOException(e.getMessage(), e);
      }
      batch.clear();
      emptyBytes = batch.usedBytes();
      checks = 0;
    }
    return selected.matches(next.keyAddress(), next.keyLength());
  }
}
