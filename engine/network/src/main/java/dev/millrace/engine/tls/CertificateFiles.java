package dev.millrace.engine.tls;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.ConfigException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bouncycastle.util.io.pem.PemObject;

/** Reads X.509 certificates from PEM files. */
final class CertificateFiles {
  private static final String TRUSTED = "TRUSTED CERTIFICATE";

  /** OpenSSL skips blocks with other labels, so operators withdraw a CA by relabelling it. */
  private static final Set<String> LABELS = Set.of("CERTIFICATE", "X509 CERTIFICATE", TRUSTED);

  private CertificateFiles() {}

  /** A certificate, and what its file says about trusting it. */
  record Entry(X509Certificate certificate, TrustSettings trust) {}

  /** Reads a file's certificates in order. Throws if there are none, or Java cannot read one. */
  static List<X509Certificate> read(Path file) throws ConfigException {
    List<X509Certificate> found = new ArrayList<>();
    for (PemObject block : requireBlocks(file)) {
      try {
        found.add(parse(block));
      } catch (CertificateException e) {
        throw new ConfigException(unreadable(file, block, e));
      }
    }
    return found;
  }

  /**
   * Reads a CA file. Throws if it has no certificate, or a corrupt one.
   *
   * @param skipped gets a message for each certificate that Java cannot use
   */
  static List<Entry> authorities(Path file, Consumer<String> skipped) throws ConfigException {
    return entries(file, requireBlocks(file), skipped);
  }

  /**
   * Reads the certificates of a CA directory. OpenSSL finds only those under the names that {@code
   * openssl rehash} gives them, so operators withdraw a CA by removing its link.
   */
  static List<Entry> authoritiesIn(Path directory, Consumer<String> skipped)
      throws ConfigException {
    List<Entry> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        if (file.getFileName().toString().matches("[0-9a-f]{8}\\.\\d+")) {
          found.addAll(entries(file, blocks(file), skipped));
        }
      }
    } catch (IOException e) {
      throw new ConfigException(directory + ": " + FileErrors.cause(e));
    }
    return found;
  }

  private static List<PemObject> blocks(Path file) throws ConfigException {
    return PemFile.read(file).stream().filter(block -> LABELS.contains(block.getType())).toList();
  }

  private static List<PemObject> requireBlocks(Path file) throws ConfigException {
    List<PemObject> blocks = blocks(file);
    if (blocks.isEmpty()) {
      throw PemFile.lacks(file, "certificate");
    }
    return blocks;
  }

  private static List<Entry> entries(Path file, List<PemObject> blocks, Consumer<String> skipped)
      throws ConfigException {
    List<Entry> found = new ArrayList<>();
    for (PemObject block : blocks) {
      try {
        X509Certificate certificate = parse(block);
        Optional<String> form = UnusableForms.ofPublicKey(certificate);
        if (form.isPresent()) {
          skipped.accept(
              "the CA '%s' in %s has %s"
                  .formatted(certificate.getSubjectX500Principal(), file, form.get()));
        } else {
          found.add(new Entry(certificate, trustOf(file, block)));
        }
      } catch (CertificateException e) {
        skipped.accept(unreadable(file, block, e));
      }
    }
    return found;
  }

  private static X509Certificate parse(PemObject block) throws CertificateException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(block.getContent()));
  }

  private static TrustSettings trustOf(Path file, PemObject block) throws ConfigException {
    try {
      return block.getType().equals(TRUSTED)
          ? TrustSettings.of(block.getContent())
          : TrustSettings.NONE;
    } catch (IOException | RuntimeException e) {
      throw corrupt(file, e);
    }
  }

  /** Describes a certificate that only Java refuses. Throws if it is no certificate at all. */
  private static String unreadable(Path file, PemObject block, CertificateException refusal)
      throws ConfigException {
    return UnusableForms.ofCertificate(block.getContent(), refusal)
        .map(form -> file + " has " + form)
        .orElseThrow(() -> corrupt(file, refusal));
  }

  private static ConfigException corrupt(Path file, Exception cause) {
    return new ConfigException(file + " contains a corrupt certificate: " + cause.getMessage());
  }
}
