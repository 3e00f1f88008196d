package dev.millrace.engine.config;

import static dev.millrace.engine.config.Declarations.INT_MAX;
import static dev.millrace.engine.config.Declarations.Trait.NAMES_FILE;
import static dev.millrace.engine.config.Declarations.Trait.SENSITIVE;

import java.util.List;

/** Directives about TLS. */
public final class TlsSettings {
  /** Whether clients need a certificate. */
  public enum AuthClients {
    NO,
    YES,
    OPTIONAL
  }

  /** Which implementation serves the TLS port. */
  public enum Engine {
    /**
     * Java's engine if client certificates are requested; otherwise the same as {@link #BORINGSSL}.
     */
    AUTO,
    /** BoringSSL if it loads and supports the configuration, otherwise Java's engine. */
    BORINGSSL,
    JAVA
  }

  public final NumberDirective port;
  public final ChoiceDirective<Engine> engine;
  public final TextDirective certFile;
  public final TextDirective keyFile;
  public final TextDirective keyFilePass;
  public final TextDirective clientCertFile;
  public final TextDirective clientKeyFile;
  public final TextDirective clientKeyFilePass;
  public final TextDirective dhParamsFile;
  public final TextDirective caCertFile;
  public final TextDirective caCertDir;
  public final ChoiceDirective<AuthClients> authClients;
  public final BooleanDirective replication;
  public final BooleanDirective cluster;
  public final TextDirective protocols;
  public final TextDirective ciphers;
  public final TextDirective ciphersuites;
  public final BooleanDirective preferServerCiphers;
  public final BooleanDirective sessionCaching;
  public final NumberDirective sessionCacheSize;
  public final NumberDirective sessionCacheTimeout;
  public final NumberDirective autoReloadInterval;

  TlsSettings(Declarations declare) {
    port = declare.integer("tls-port", 0, 0, 65535);
    engine = declare.choice("tls-engine", Engine.AUTO);
    certFile = declare.text("tls-cert-file", "", NAMES_FILE);
    keyFile = declare.text("tls-key-file", "", NAMES_FILE);
    keyFilePass = declare.text("tls-key-file-pass", "", SENSITIVE);
    clientCertFile = declare.text("tls-client-cert-file", "", NAMES_FILE);
    clientKeyFile = declare.text("tls-client-key-file", "", NAMES_FILE);
    clientKeyFilePass = declare.text("tls-client-key-file-pass", "", SENSITIVE);
    dhParamsFile = declare.text("tls-dh-params-file", "", NAMES_FILE);
    caCertFile = declare.text("tls-ca-cert-file", "", NAMES_FILE);
    caCertDir = declare.text("tls-ca-cert-dir", "", NAMES_FILE);
    authClients = declare.choice("tls-auth-clients", AuthClients.YES);
    replication = declare.bool("tls-replication", false);
    cluster = declare.bool("tls-cluster", false);
    protocols = declare.text("tls-protocols", "");
    ciphers = declare.text("tls-ciphers", "");
    ciphersuites = declare.text("tls-ciphersuites", "");
    preferServerCiphers = declare.bool("tls-prefer-server-ciphers", false);
    sessionCaching = declare.bool("tls-session-caching", true);
    sessionCacheSize = declare.integer("tls-session-cache-size", 20480, 0, INT_MAX);
    sessionCacheTimeout = declare.integer("tls-session-cache-timeout", 300, 0, INT_MAX);
    autoReloadInterval = declare.integer("tls-auto-reload-interval", 0, 0, INT_MAX);
  }

  /** The directives that define the TLS context and where it is used. Excludes the port. */
  public List<Directive> contextDirectives() {
    return List.of(
        engine,
        certFile,
        keyFile,
        keyFilePass,
        clientCertFile,
        clientKeyFile,
        clientKeyFilePass,
        dhParamsFile,
        caCertFile,
        caCertDir,
        authClients,
        replication,
        cluster,
        protocols,
        ciphers,
        ciphersuites,
        preferServerCiphers,
        sessionCaching,
        sessionCacheSize,
        sessionCacheTimeout);
  }

  /** Whether TLS is enabled for clients, replication or the cluster bus. */
  public boolean isUsed() {
    return port.value() != 0 || replication.value() || cluster.value();
  }
}
