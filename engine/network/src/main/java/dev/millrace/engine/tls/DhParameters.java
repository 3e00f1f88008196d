package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import java.nio.file.Path;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.util.io.pem.PemObject;

/**
 * Reads {@code tls-dh-params-file}. Java cannot be given a group, so the file decides only whether
 * Java's own groups are large enough for the DHE ciphers.
 */
final class DhParameters {
  /** The size of the smallest group that Java uses. */
  private static final int JAVA_BITS = 2048;

  private DhParameters() {}

  static boolean exceedJavasGroups(Path file) throws ConfigException {
    for (PemObject block : PemFile.read(file)) {
      if (block.getType().endsWith("DH PARAMETERS")) {
        try {
          ASN1Sequence fields = ASN1Sequence.getInstance(block.getContent());
          return ASN1Integer.getInstance(fields.getObjectAt(0)).getValue().bitLength() > JAVA_BITS;
        } catch (RuntimeException e) {
          throw new ConfigException(file + " contains corrupt DH parameters");
        }
      }
    }
    throw PemFile.lacks(file, "DH parameters");
  }
}
