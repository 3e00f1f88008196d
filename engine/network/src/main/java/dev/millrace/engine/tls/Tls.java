package dev.millrace.engine.tls;

import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.config.TlsSettings;
import dev.millrace.engine.config.TlsSettings.AuthClients;
import dev.millrace.engine.net.SocketLayer;
import dev.millrace.engine.net.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A snapshot of the TLS configuration: the settings, certificates and keys. A reload creates a new
 * instance and closes the old one. Open connections are not affected.
 *
 * <p>Threads: any.
 */
public final class Tls implements SocketLayer, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Tls.class);
  private static final List<String> PROTOCOLS = List.of("TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3");

  static {
    // Disable client-initiated renegotiation, which is unnecessary and costs as much as a new
    // handshake. Java reads this property when its TLS engine is first used. An operator's own
    // value takes precedence.
    String setting = "jdk.tls.rejectClientInitiatedRenegotiation";
    if (System.getProperty(setting) == null) {
      System.setProperty(setting, "true");
    }
  }

  private final Identity serverIdentity;
  private final Authorities authorities;
  private final CertificateDates dates;
  private final SSLContext server;
  private final SSLContext client;
  private final SSLParameters parameters;
  private final EngineChoice choice;
  private final StormEngine storm;

  /**
   * The TLS implementation chosen for the TLS port, with the reason.
   *
   * @param boringSsl null for Java's engine
   */
  private record EngineChoice(@Nullable BoringSsl boringSsl, String reason) {}

  /**
   * Reads the certificate and key files.
   *
   * @param directory the base for relative paths
   * @throws ConfigException if a file is unusable; the message gives the file and the reason
   */
  public static Tls read(TlsSettings settings, Path directory) throws ConfigException {
    return new Tls(settings, directory, System::nanoTime);
  }

  Tls(TlsSettings settings, Path directory, LongSupplier nanoClock) throws ConfigException {
    List<String> skipped = new ArrayList<>();
    authorities = authorities(settings, directory, skipped::add);
    serverIdentity =
        identity(directory, settings.certFile, settings.keyFile, settings.keyFilePass.value());
    Identity clientIdentity =
        settings.clientCertFile.isSet()
            ? identity(
                directory,
                settings.clientCertFile,
                settings.clientKeyFile,
                settings.clientKeyFilePass.value())
            : serverIdentity;
    requireAuthorities(settings, skipped);
    skipped.forEach(why -> LOG.warn("TLS ignores a CA: {}", why));
    dates = new CertificateDates(serverIdentity.chain(), clientIdentity.chain(), authorities.all());
    X509TrustManager trusted = new PeerVerifier(() -> authorities, this::admitted);
    server = context(serverIdentity, trusted);
    client = context(clientIdentity, trusted);
    configureSessions(server.getServerSessionContext(), settings);
    parameters = server.getDefaultSSLParameters();
    parameters.setProtocols(protocols(settings.protocols.value()));
    parameters.setCipherSuites(
        Ciphers.choose(
            usableCiphers(settings, directory),
            settings.ciphers.value(),
            settings.ciphersuites.value()));
    parameters.setUseCipherSuitesOrder(settings.preferServerCiphers.value());
    switch (settings.authClients.value()) {
      case YES -> parameters.setNeedClientAuth(true);
      case OPTIONAL -> parameters.setWantClientAuth(true);
      case NO -> parameters.setNeedClientAuth(false);
    }
    TlsServerOptions terms =
        new TlsServerOptions(settings, serverIdentity, clientIdentity, trusted, parameters);
    choice = choose(terms, nanoClock);
    boolean javaPreferred = prefersJava(terms);
    storm =
        new StormEngine(() -> javaPreferred ? tryBoringSsl(terms, nanoClock).boringSsl() : null);
  }

  /** Java's ciphers, without DHE if the settings demand larger groups than it has. */
  private String[] usableCiphers(TlsSettings settings, Path directory) throws ConfigException {
    boolean needsLargerGroups =
        authorities.level().number() > SecurityLevel.DEFAULT.number()
            || (settings.dhParamsFile.isSet()
                && DhParameters.exceedJavasGroups(
                    directory.resolve(settings.dhParamsFile.value())));
    return Stream.of(parameters.getCipherSuites())
        .filter(name -> !(needsLargerGroups && name.startsWith("TLS_DHE_")))
        .toArray(String[]::new);
  }

  private void admitted(X509Certificate client) {
    storm.verified(client);
  }

  /**
   * Whether to prefer Java's engine as a precaution. True if {@code tls-engine} is {@code auto} and
   * the server asks for client certificates. A client's certificate may have a key type that
   * BoringSSL rejects.
   */
  private static boolean prefersJava(TlsServerOptions terms) {
    return terms.asksForClientCertificates()
        && terms.settings().engine.value() == TlsSettings.Engine.AUTO;
  }

  private static EngineChoice choose(TlsServerOptions terms, LongSupplier nanoClock) {
    if (terms.settings().engine.value() == TlsSettings.Engine.JAVA) {
      return new EngineChoice(null, "tls-engine is java");
    }
    if (terms.settings().port.value() == 0) {
      return new EngineChoice(null, "tls-port is 0");
    }
    if (prefersJava(terms)) {
      return new EngineChoice(
          null,
          "client certificates may have any key type; if all are RSA, P-256 or P-384, set"
              + " tls-engine boringssl, which is faster");
    }
    return tryBoringSsl(terms, nanoClock);
  }

  private static EngineChoice tryBoringSsl(TlsServerOptions terms, LongSupplier nanoClock) {
    Optional<String> reason = BoringSslLimits.unsupportedReason(terms);
    if (reason.isPresent()) {
      return new EngineChoice(null, reason.get());
    }

    try {
      return new EngineChoice(BoringSsl.open(terms, nanoClock), "it supports this configuration");
    } catch (SSLException e) {
      return new EngineChoice(null, "BoringSSL rejects this configuration: " + e.getMessage());
    }
  }

  private Identity identity(
      Path directory, TextDirective certificate, TextDirective key, String password)
      throws ConfigException {
    return Identity.read(
        directory.resolve(required(certificate)),
        directory.resolve(required(key)),
        password,
        authorities);
  }

  private static String required(TextDirective file) throws ConfigException {
    if (!file.isSet()) {
      throw new ConfigException(file.name() + " is not set");
    }
    return file.value();
  }

  private static Authorities authorities(
      TlsSettings settings, Path directory, Consumer<String> skipped) throws ConfigException {
    List<CertificateFiles.Entry> authorities = new ArrayList<>();
    if (settings.caCertFile.isSet()) {
      authorities.addAll(
          CertificateFiles.authorities(directory.resolve(settings.caCertFile.value()), skipped));
    }
    if (settings.caCertDir.isSet()) {
      authorities.addAll(
          CertificateFiles.authoritiesIn(directory.resolve(settings.caCertDir.value()), skipped));
    }
    return new Authorities(
        authorities, CipherList.levelOf(settings.ciphers.value()), InstantSource.system());
  }

  private void requireAuthorities(TlsSettings settings, List<String> skipped)
      throws ConfigException {
    boolean verifiesPeers =
        settings.authClients.value() != AuthClients.NO
            || settings.replication.value()
            || settings.cluster.value();
    if (!authorities.all().isEmpty() || !verifiesPeers) {
      return;
    }
    if (!skipped.isEmpty()) {
      throw new ConfigException(skipped.getFirst());
    }
    if (settings.caCertDir.isSet()) {
      throw new ConfigException(
          "tls-ca-cert-dir has no certificate under a hashed name: run openssl rehash "
              + settings.caCertDir.value());
    }
    throw new ConfigException(
        "tls-ca-cert-file or tls-ca-cert-dir is required to verify peer certificates,"
            + " unless tls-auth-clients, tls-replication and tls-cluster are all no");
  }

  private static SSLContext context(Identity identity, X509TrustManager trusted)
      throws ConfigException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          new KeyManager[] {new IdentityPresenter(() -> identity)},
          new TrustManager[] {trusted},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new ConfigException("this JVM does not support TLS: " + e.getMessage());
    }
  }

  /**
   * Configures session caching for Java's engine. That engine cannot disable resumption, so "off"
   * means a one-entry, one-second cache.
   */
  private static void configureSessions(
      @Nullable SSLSessionContext sessions, TlsSettings settings) {
    if (sessions != null) {
      boolean caching = settings.sessionCaching.value();
      sessions.setSessionCacheSize(caching ? settings.sessionCacheSize.intValue() : 1);
      sessions.setSessionTimeout(caching ? settings.sessionCacheTimeout.intValue() : 1);
    }
  }

  private static String[] protocols(String names) throws ConfigException {
    List<String> enabled = new ArrayList<>();
    for (String word : (names.isEmpty() ? "TLSv1.2 TLSv1.3" : names).strip().split("\\s+", -1)) {
      int known =
          PROTOCOLS.stream()
              .map(name -> name.toLowerCase(Locale.ROOT))
              .toList()
              .indexOf(word.toLowerCase(Locale.ROOT));
      if (known < 0) {
        throw new ConfigException("tls-protocols: " + word + " is not one of " + PROTOCOLS);
      }
      enabled.add(PROTOCOLS.get(known));
    }
    enabled.removeAll(PROTOCOLS.subList(0, 2));
    if (enabled.isEmpty()) {
      throw new ConfigException("tls-protocols: TLSv1 and TLSv1.1 are no longer supported");
    }
    return enabled.toArray(new String[0]);
  }

  /**
   * Returns the TLS keys and settings for a library that opens its own sockets. {@code current}
   * supplies the active configuration.
   */
  public static TlsMaterial material(Supplier<Tls> current) {
    SSLParameters parameters = current.get().parameters;
    return new TlsMaterial(
        new IdentityPresenter(() -> current.get().serverIdentity),
        new PeerVerifier(() -> current.get().authorities),
        List.of(parameters.getProtocols()),
        List.of(parameters.getCipherSuites()));
  }

  public CertificateDates dates() {
    return dates;
  }

  /** The engine of the TLS port: {@code boringssl} or {@code java}. */
  public String engineName() {
    return choice.boringSsl() == null ? "java" : "boringssl";
  }

  /** A one-line explanation of why BoringSSL or Java's engine was chosen. */
  public String engineReason() {
    return choice.reason();
  }

  @Nullable BoringSsl boringSsl() {
    return choice.boringSsl();
  }

  /**
   * An engine for a connection to the TLS port. It may hold native memory, so the caller passes it
   * to {@code ReferenceCountUtil.release} when the connection ends.
   */
  public SSLEngine serverEngine() {
    BoringSsl boringSsl = boringSsl();
    SSLEngine engine = boringSsl == null ? null : boringSsl.newEngine();
    // Also fall back to Java's engine if a concurrent certificate reload has closed the BoringSSL
    // context.
    return engine == null ? javaEngine() : engine;
  }

  /**
   * Like {@link #serverEngine}, for use when many handshakes are queued: see {@link StormEngine}.
   */
  public SSLEngine stormEngine() {
    SSLEngine engine = storm.newEngine();
    return engine == null ? serverEngine() : engine;
  }

  private SSLEngine javaEngine() {
    SSLEngine engine = server.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setSSLParameters(parameters);
    return engine;
  }

  /**
   * Performs the handshake on an incoming server connection, requiring a client certificate.
   *
   * @throws IOException if the handshake fails or the peer is not trusted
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
    ServerName.indicate(socket, hostOf(connected));
    socket.startHandshake();
    return socket;
  }

  /** Frees the native context, as soon as the last connection that uses it has ended. */
  @Override
  public void close() {
    storm.close();
    BoringSsl boringSsl = boringSsl();
    if (boringSsl != null) {
      boringSsl.close();
    }
  }

  private SSLSocket over(Socket plain, SSLContext side) throws IOException {
    // Pass the configured host name, which Java uses as the key of its TLS session cache. A resumed
    // session repeats its original SNI name, so different host names must not share a session.
    String peer = hostOf(plain);
    SSLSocket socket =
        (SSLSocket) side.getSocketFactory().createSocket(plain, peer, plain.getPort(), false);
    socket.setEnabledProtocols(parameters.getProtocols());
    socket.setEnabledCipherSuites(parameters.getCipherSuites());
    return socket;
  }

  /** The host as it was configured; this does no reverse lookup. */
  private static String hostOf(Socket socket) {
    return ((InetSocketAddress) socket.getRemoteSocketAddress()).getHostString();
  }
}
