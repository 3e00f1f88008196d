package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Reads {@code tls-dh-params-file}. Java cannot be given a group, so the file decides only whether
 * Java's own groups are large enough for the DHE ciphers.
 */
final class DhParameters {
  /** The size of the smallest group that Java uses. */
  private static final int JAVA_BITS = 2048;

  private DhParameters() {}

  static boolean exceedJavasGroups(Path file) throws ConfigException {
    for (PemBlock block : PemBlock.read(file)) {
      if (block.label().endsWith("DH PARAMETERS")) {
        try {
          ByteBuffer fields = Der.next(ByteBuffer.wrap(block.content()), Der.SEQUENCE);
          return new BigInteger(Der.bytes(fields, Der.INTEGER)).bitLength() > JAVA_BITS;
        } catch (RuntimeException e) {
          throw new ConfigException(file + " contains corrupt DH parameters");
        }
      }
    }
    throw new ConfigException(file + " contains no DH parameters in PEM format");
  }
}
