package dev.millrace.engine.tls;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reports on the validity dates of the configured certificates.
 *
 * @param server the chain that is presented to clients
 * @param client the chain that is presented to other servers
 */
public record CertificateDates(
    List<X509Certificate> server, List<X509Certificate> client, List<X509Certificate> authorities) {

  /**
   * Returns INFO fields with the seconds until the first certificate expires: overall, and for
   * server, client and CA certificates. Negative if already expired.
   */
  public Map<String, Long> infoFields(Instant now) {
    Map<String, Long> fields = new LinkedHashMap<>();
    put(fields, "tls_cert", all(), now);
    put(fields, "tls_server_cert", server.stream(), now);
    put(fields, "tls_client_cert", client.stream(), now);
    put(fields, "tls_ca_cert", authorities.stream(), now);
    return fields;
  }

  private static void put(
      Map<String, Long> fields, String kind, Stream<X509Certificate> certificates, Instant now) {
    certificates
        .map(certificate -> Duration.between(now, Validity.end(certificate)).toSeconds())
        .min(Long::compare)
        .ifPresent(seconds -> fields.put(kind + "_expires_in_seconds", seconds));
  }

  /** Returns a message for each certificate that has expired or is not yet valid. */
  public List<String> faults(Instant now) {
    return all().flatMap(certificate -> Validity.fault(certificate, now).stream()).toList();
  }

  /**
   * Checks whether these newly read certificates may replace the ones in use. Returns an error if
   * the new certificate is expired or not yet valid, while the old one is valid.
   */
  public Optional<String> replacementError(CertificateDates inUse, Instant now) {
    return chainError(server, inUse.server, now).or(() -> chainError(client, inUse.client, now));
  }

  private static Optional<String> chainError(
      List<X509Certificate> renewed, List<X509Certificate> inUse, Instant now) {
    return Validity.fault(renewed.getFirst(), now)
        .filter(_ -> Validity.isValid(inUse.getFirst(), now));
  }

  private Stream<X509Certificate> all() {
    return Stream.of(server, client, authorities).flatMap(List::stream).distinct();
  }
}
