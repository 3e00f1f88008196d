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
import java.util.stream.Stream;
import org.bouncycastle.util.io.pem.PemObject;

/** Reads X.509 certificates from PEM files. */
final class CertificateFiles {
  private CertificateFiles() {}

  /** A certificate, and what its file says about trusting it. */
  record Entry(X509Certificate certificate, TrustSettings trust) {}

  /** Reads a file's certificates in order. Throws if there are none. */
  static List<X509Certificate> read(Path file) throws ConfigException {
    return entries(file).stream().map(Entry::certificate).toList();
  }

  static List<Entry> unmarked(List<X509Certificate> certificates) {
    return certificates.stream().map(each -> new Entry(each, TrustSettings.NONE)).toList();
  }

  /** Like {@link #read}, with the trust settings. */
  static List<Entry> entries(Path file) throws ConfigException {
    List<Entry> found = new ArrayList<>();
    for (PemObject block : PemFile.read(file)) {
      if (block.getType().endsWith("CERTIFICATE")) {
        try {
          ByteArrayInputStream content = new ByteArrayInputStream(block.getContent());
          X509Certificate certificate =
              (X509Certificate)
                  CertificateFactory.getInstance("X.509").generateCertificate(content);
          found.add(
              new Entry(
                  certificate,
                  block.getType().startsWith("TRUSTED")
                      ? TrustSettings.of(block.getContent())
                      : TrustSettings.NONE));
        } catch (CertificateException | IOException | RuntimeException e) {
          throw new ConfigException(file + " contains a corrupt certificate: " + e.getMessage());
        }
      }
    }
    if (found.isEmpty()) {
      throw new ConfigException(file + " contains no certificate in PEM format");
    }
    return found;
  }

  /**
   * Reads the certificates of a CA directory. OpenSSL finds only those under the names that {@code
   * openssl rehash} gives them, so operators withdraw a CA by removing its link.
   */
  static List<Entry> readAll(Path directory) throws ConfigException {
    List<Entry> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        if (file.getFileName().toString().matches("[0-9a-f]{8}\\.\\d+")) {
          found.addAll(entries(file));
        }
      }
    } catch (IOException e) {
      throw new ConfigException(directory + ": " + FileErrors.cause(e));
    }
    return found;
  }
}
