package dev.millrace.engine.server;

import dev.millrace.engine.config.BooleanDirective;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.TlsSettings;
import dev.millrace.engine.net.NetworkServer;
import dev.millrace.engine.net.SocketLayer;
import dev.millrace.engine.net.TlsEngines.Load;
import dev.millrace.engine.net.TlsMaterial;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.tls.FileVersions;
import dev.millrace.engine.tls.Tls;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the TLS directives at startup and when they change. The executor reads the files itself,
 * because they are small, changes are rare, and the reply must report the result.
 *
 * <p>Threads: the thread that starts the server, then the executor; {@link #layer} any; the {@link
 * CertificateWatch} check runs on its own thread.
 */
final class TlsDirectives {
  private static final Logger LOG = LoggerFactory.getLogger(TlsDirectives.class);

  private final Config config;

  /** Null until needed, because the TLS classes are slow to load. */
  private volatile @Nullable Tls tls;

  /**
   * The versions of the files that {@link #tls} was read from. Null before start and after close.
   */
  private volatile @Nullable FileVersions loaded;

  private volatile List<String> loggedFaults = List.of();
  private boolean refused;

  TlsDirectives(Config config) {
    this.config = config;
  }

  private TlsSettings settings() {
    return config.tls;
  }

  /** Registers the listeners for directive changes. */
  void watch(NetworkServer network) {
    Directive.Applier renewal = this::renew;
    for (Directive directive : settings().terms()) {
      directive.onChange(renewal);
    }
    settings().port.onChange(() -> move(network));
  }

  private void move(NetworkServer network) throws ConfigException {
    renew();
    if (settings().port.intValue() != network.tlsPort()) {
      relisten(network, "Unable to listen on this port. Check server logs.");
    }
  }

  private void renew() throws ConfigException {
    if (refused) {
      // This is the rollback of a rejected change; the old configuration is still active.
      refused = false;
    } else if (settings().isUsed()) {
      try {
        read();
      } catch (ConfigException unusable) {
        refused = true;
        throw new ConfigException("Unable to update TLS configuration: " + unusable.text());
      }
      LOG.info("TLS configuration reloaded");
    }
  }

  private void read() throws ConfigException {
    FileVersions versions = fileVersions();
    install(readFiles(), versions);
  }

  /** An outdated certificate does not prevent a start, but it never replaces a valid one. */
  private Tls readFiles() throws ConfigException {
    Tls renewed = Tls.read(settings(), config.persistence.directory());
    Optional<String> objection =
        Optional.ofNullable(tls)
            .flatMap(inUse -> renewed.dates().objectionToReplacing(inUse.dates(), Instant.now()));
    if (objection.isPresent()) {
      renewed.close();
      throw new ConfigException(objection.get());
    }
    return renewed;
  }

  private FileVersions fileVersions() {
    return FileVersions.of(settings(), config.persistence.directory());
  }

  private synchronized void install(Tls renewed, FileVersions versions) {
    Tls replaced = tls;
    tls = renewed;
    loaded = versions;
    if (replaced != null) {
      replaced.close();
    }
    LOG.info("TLS engine: {} ({})", renewed.engineName(), renewed.engineReason());
    warnOfDates();
  }

  /** Logs one warning for each certificate that has expired or is not yet valid. */
  private void warnOfDates() {
    List<String> faults = isInUse() ? current().dates().faults(Instant.now()) : List.of();
    List<String> logged = loggedFaults;
    loggedFaults = faults;
    faults.stream()
        .filter(fault -> !logged.contains(fault))
        .forEach(fault -> LOG.warn("TLS: {}. Handshakes that depend on it will fail.", fault));
  }

  /** The periodic job that reloads renewed certificates and reports expired ones. */
  Periodic certificateWatch() {
    return new CertificateWatch(
        settings().autoReloadInterval, this::reloadIfRenewed, this::warnOfDates);
  }

  private void reloadIfRenewed() {
    Tls before = tls;
    FileVersions versions = fileVersions();
    if (before == null || !settings().isUsed() || versions.equals(loaded)) {
      return;
    }
    try {
      installInPlaceOf(before, readFiles(), versions);
    } catch (ConfigException unusable) {
      LOG.warn("Cannot reload the TLS certificates, keeping the old ones: {}", unusable.text());
    }
  }

  /** Does nothing if a CONFIG SET or shutdown happened in the meantime. */
  @SuppressWarnings("ReferenceEquality")
  private synchronized void installInPlaceOf(Tls before, Tls renewed, FileVersions versions) {
    if (tls == before && loaded != null) {
      install(renewed, versions);
      LOG.info("TLS configuration reloaded");
    } else {
      renewed.close();
    }
  }

  /** The engine of the TLS port, for INFO. */
  String engineName() {
    return isInUse() ? current().engineName() : "none";
  }

  /** Why that engine was chosen, for INFO. */
  String engineReason() {
    return isInUse() ? current().engineReason() : "TLS is not configured";
  }

  /** The INFO fields on the expiry of certificates; none without TLS. */
  Map<String, Long> expiries() {
    return isInUse() ? current().dates().infoFields(Instant.now()) : Map.of();
  }

  /** For a plugin that opens its own sockets. TLS must be configured. */
  TlsMaterial material() {
    return Tls.material(this::current);
  }

  private boolean isInUse() {
    return tls != null && settings().isUsed();
  }

  /** Frees native memory, which would otherwise outlive an embedded server. */
  synchronized void close() {
    loaded = null;
    Tls last = tls;
    if (last != null) {
      last.close();
    }
  }

  /** Reads the files at the start. */
  void prepare() throws IOException {
    if (settings().isUsed()) {
      try {
        read();
      } catch (ConfigException unusable) {
        throw new IOException("Failed to configure TLS: " + unusable.text(), unusable);
      }
    }
  }

  /** Binds the configured TLS port. */
  void listen(NetworkServer network) throws IOException {
    if (settings().port.value() != 0 || network.tlsPort() != 0) {
      network.listenTls(
          config.network.bind.value(),
          settings().port.intValue(),
          load -> load == Load.STORM ? current().stormEngine() : current().serverEngine());
    }
  }

  /** Rebinds the TLS port after a CONFIG SET. */
  void relisten(NetworkServer network, String failure) throws ConfigException {
    try {
      listen(network);
    } catch (IOException e) {
      LOG.warn("cannot listen for TLS on the new address or port: {}", e.getMessage());
      throw new ConfigException(failure);
    }
  }

  /** The layer for outgoing server connections: TLS if the directive is on. */
  SocketLayer layer(BooleanDirective encrypted) {
    return connected -> encrypted.value() ? current().over(connected) : connected;
  }

  /** The layer for incoming server connections. With TLS, the peer needs a trusted certificate. */
  SocketLayer entrance(BooleanDirective encrypted) {
    return accepted -> encrypted.value() ? current().accept(accepted) : accepted;
  }

  private Tls current() {
    Tls now = tls;
    if (now == null) {
      throw new IllegalStateException("no certificates were loaded");
    }
    return now;
  }
}
