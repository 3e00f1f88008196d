package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.config.TlsSettings;
import dev.millrace.engine.config.TlsSettings.AuthClients;
import dev.millrace.engine.net.SocketLayer;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * TLS as it is spoken: by what the settings said and the files held when they were read. To renew a
 * certificate is to read them again; whoever is connected keeps what he has.
 *
 * <p>Immutable; any thread.
 */
public final class Tls implements SocketLayer {
  private static final List<String> PROTOCOLS = List.of("TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3");

  static {
    // Nobody needs to begin anew within a connection, and each time costs us as much as a new one.
    // Read by Java when its engine is first used; a setting by the operator stands.
    String setting = "jdk.tls.rejectClientInitiatedRenegotiation";
    if (System.getProperty(setting) == null) {
      System.setProperty(setting, "true");
    }
  }

  private final SSLContext server;
  private final SSLContext client;
  private final SSLParameters parameters;

  /**
   * Reads the files.
   *
   * @param directory where relative names begin
   * @throws ConfigException when one of them cannot be used: which, and why
   */
  public static Tls read(TlsSettings settings, Path directory) throws ConfigException {
    return new Tls(settings, directory);
  }

  private Tls(TlsSettings settings, Path directory) throws ConfigException {
    Identity ours =
        identity(directory, settings.certFile, settings.keyFile, settings.keyFilePass.value());
    Identity asClient =
        settings.clientCertFile.isSet()
            ? identity(
                directory,
                settings.clientCertFile,
                settings.clientKeyFile,
                settings.clientKeyFilePass.value())
            : ours;
    TrustManager[] trusted = trust(settings, directory);
    server = context(ours, trusted);
    client = context(asClient, trusted);
    remember(server.getServerSessionContext(), settings);
    parameters = server.getDefaultSSLParameters();
    parameters.setProtocols(protocols(settings.protocols.value()));
    parameters.setCipherSuites(
        Ciphers.choose(
            parameters.getCipherSuites(), settings.ciphers.value(), settings.ciphersuites.value()));
    parameters.setUseCipherSuitesOrder(settings.preferServerCiphers.value());
    switch (settings.authClients.value()) {
      case YES -> parameters.setNeedClientAuth(true);
      case OPTIONAL -> parameters.setWantClientAuth(true);
      case NO -> parameters.setNeedClientAuth(false);
    }
  }

  private static Identity identity(
      Path directory, TextDirective certificate, TextDirective key, String password)
      throws ConfigException {
    return Identity.read(
        directory.resolve(required(certificate)), directory.resolve(required(key)), password);
  }

  private static String required(TextDirective file) throws ConfigException {
    if (!file.isSet()) {
      throw new ConfigException(file.name() + " is not set");
    }
    return file.value();
  }

  private static TrustManager[] trust(TlsSettings settings, Path directory) throws ConfigException {
    List<X509Certificate> authorities = new ArrayList<>();
    if (settings.caCertFile.isSet()) {
      authorities.addAll(CertificateFiles.read(directory.resolve(settings.caCertFile.value())));
    }
    if (settings.caCertDir.isSet()) {
      authorities.addAll(CertificateFiles.readAll(directory.resolve(settings.caCertDir.value())));
    }
    if (authorities.isEmpty()) {
      if (settings.authClients.value() != AuthClients.NO
          || settings.replication.value()
          || settings.cluster.value()) {
        throw new ConfigException(
            "tls-ca-cert-file or tls-ca-cert-dir is required to verify peer certificates,"
                + " unless tls-auth-clients, tls-replication and tls-cluster are all no");
      }
      return new TrustManager[0];
    }
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (int i = 0; i < authorities.size(); i++) {
        store.setCertificateEntry(Integer.toString(i), authorities.get(i));
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return factory.getTrustManagers();
    } catch (GeneralSecurityException | IOException e) {
      throw new ConfigException("cannot load the CA certificates: " + e.getMessage());
    }
  }

  private static SSLContext context(Identity identity, TrustManager[] trusted)
      throws ConfigException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {identity}, trusted, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new ConfigException("this JVM does not support TLS: " + e.getMessage());
    }
  }

  /** Sessions cannot be forbidden, only be short. */
  private static void remember(@Nullable SSLSessionContext sessions, TlsSettings settings) {
    if (sessions != null) {
      boolean caching = settings.sessionCaching.value();
      sessions.setSessionCacheSize(caching ? settings.sessionCacheSize.intValue() : 1);
      sessions.setSessionTimeout(caching ? settings.sessionCacheTimeout.intValue() : 1);
    }
  }

  private static String[] protocols(String words) throws ConfigException {
    List<String> spoken = new ArrayList<>();
    for (String word : (words.isEmpty() ? "TLSv1.2 TLSv1.3" : words).strip().split("\\s+", -1)) {
      int known =
          PROTOCOLS.stream()
              .map(name -> name.toLowerCase(Locale.ROOT))
              .toList()
              .indexOf(word.toLowerCase(Locale.ROOT));
      if (known < 0) {
        throw new ConfigException("tls-protocols: " + word + " is not one of " + PROTOCOLS);
      }
      spoken.add(PROTOCOLS.get(known));
    }
    spoken.removeAll(PROTOCOLS.subList(0, 2));
    if (spoken.isEmpty()) {
      throw new ConfigException("tls-protocols: TLSv1 and TLSv1.1 are no longer supported");
    }
    return spoken.toArray(new String[0]);
  }

  /** For a client that connects to us. */
  public SSLEngine serverEngine() {
    SSLEngine engine = server.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setSSLParameters(parameters);
    return engine;
  }

  /**
   * Speaks with another server that has connected to us, and must show who it is.
   *
   * @throws IOException when both sides do not agree, or the other cannot be trusted
   */
  public Socket accept(Socket accepted) throws IOException {
    SSLSocket socket = over(accepted, server);
    socket.setUseClientMode(false);
    socket.setNeedClientAuth(true);
    socket.startHandshake();
    return socket;
  }

  @Override
  public Socket over(Socket connected) throws IOException {
    SSLSocket socket = over(connected, client);
    socket.startHandshake();
    return socket;
  }

  private SSLSocket over(Socket plain, SSLContext side) throws IOException {
    String peer = plain.getInetAddress().getHostAddress();
    SSLSocket socket =
        (SSLSocket) side.getSocketFactory().createSocket(plain, peer, plain.getPort(), false);
    socket.setEnabledProtocols(parameters.getProtocols());
    socket.setEnabledCipherSuites(parameters.getCipherSuites());
    return socket;
  }
}
