package dev.millrace.engine.tls;

import dev.millrace.engine.config.TlsSettings;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509TrustManager;

/**
 * The engine-independent configuration of the TLS port.
 *
 * @param clientIdentity the identity that this server presents on outgoing connections
 * @param parameters protocols, ciphers and client authentication, as Java's engine applies them
 */
record TlsServerOptions(
    TlsSettings settings,
    Identity identity,
    Identity clientIdentity,
    X509TrustManager trust,
    SSLParameters parameters) {

  boolean allows(String protocol) {
    return List.of(parameters.getProtocols()).contains(protocol);
  }

  boolean asksForClientCertificates() {
    return parameters.getNeedClientAuth() || parameters.getWantClientAuth();
  }

  List<String> tls12Ciphers() {
    return Stream.of(parameters.getCipherSuites()).filter(Ciphers::isForTls12).toList();
  }
}
