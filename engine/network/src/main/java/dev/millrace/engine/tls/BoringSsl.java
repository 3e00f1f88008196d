package dev.millrace.engine.tls;

import dev.millrace.engine.config.TlsSettings;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.KeyManagerFactoryWrapper;
import io.netty.internal.tcnative.SSL;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Creates server-side {@link SSLEngine}s backed by BoringSSL. The native context is freed once this
 * factory is closed and all its engines are released.
 *
 * <p>The private key is parsed only once.
 *
 * <p>Threads: any.
 */
final class BoringSsl implements AutoCloseable {
  /**
   * The maximum handshake message size, as in Java's TLS engine. By default BoringSSL would buffer
   * 100 KB for an unverified client.
   */
  private static final int HANDSHAKE_MESSAGE_BYTES_MAX = 32 * 1024;

  /**
   * The maximum session lifetime in TLS 1.3. Also used for {@code tls-session-cache-timeout 0},
   * which means no limit.
   */
  private static final int SESSION_SECONDS_MAX = 7 * 24 * 3600;

  private final ReferenceCountedOpenSslContext context;
  private final SSLParameters perEngine = new SSLParameters();

  /** The session ticket keys; null if session resumption is off. */
  private final @Nullable TicketKeys ticketKeys;

  private boolean closed;

  /**
   * Creates the context for a configuration that {@link BoringSslLimits} accepts.
   *
   * @throws SSLException if BoringSSL rejects the certificate, the key or the ciphers
   */
  static BoringSsl open(TlsServerOptions terms, LongSupplier nanoClock) throws SSLException {
    BoringSsl opened = new BoringSsl(terms, nanoClock);
    try {
      opened.testHandshake(terms);
      return opened;
    } catch (SSLException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private BoringSsl(TlsServerOptions terms, LongSupplier nanoClock) throws SSLException {
    context =
        (ReferenceCountedOpenSslContext)
            SslContextBuilder.forServer(
                    new OpenSslCachingX509KeyManagerFactory(
                        new KeyManagerFactoryWrapper(new IdentityPresenter(terms::identity))))
                .sslProvider(SslProvider.OPENSSL_REFCNT)
                .trustManager(terms.trust())
                .protocols(terms.parameters().getProtocols())
                .ciphers(ciphers(terms))
                .option(
                    OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, HANDSHAKE_MESSAGE_BYTES_MAX)
                .build();
    ticketKeys = configureSessions(context.sessionContext(), terms.settings(), nanoClock);
    perEngine.setUseCipherSuitesOrder(terms.parameters().getUseCipherSuitesOrder());
    if (terms.parameters().getNeedClientAuth()) {
      perEngine.setNeedClientAuth(true);
    } else {
      perEngine.setWantClientAuth(terms.parameters().getWantClientAuth());
    }
  }

  /**
   * Returns the ciphers to enable. If TLS 1.2 is off, returns null, which selects Netty's default
   * list.
   */
  private static @Nullable List<String> ciphers(TlsServerOptions terms) {
    if (!terms.allows("TLSv1.2")) {
      return null;
    }
    List<String> ciphers = new ArrayList<>(BoringSslLimits.TLS13_SUITES);
    terms.tls12Ciphers().stream().filter(OpenSsl::isCipherSuiteAvailable).forEach(ciphers::add);
    return ciphers;
  }

  private static @Nullable TicketKeys configureSessions(
      OpenSslSessionContext sessions, TlsSettings settings, LongSupplier nanoClock) {
    if (!settings.sessionCaching.value()) {
      sessions.setSessionCacheEnabled(false);
      return null;
    }
    int size = settings.sessionCacheSize.intValue();
    int timeout = settings.sessionCacheTimeout.intValue();
    int seconds = timeout == 0 ? SESSION_SECONDS_MAX : Math.min(timeout, SESSION_SECONDS_MAX);
    sessions.setSessionCacheSize(size == 0 ? Integer.MAX_VALUE : size);
    sessions.setSessionTimeout(seconds);
    return new TicketKeys(sessions, seconds, nanoClock);
  }

  /**
   * Starts a handshake with an in-memory client, to detect a bad key now. BoringSSL would otherwise
   * reject the key only when the first real client connects.
   */
  private void testHandshake(TlsServerOptions terms) throws SSLException {
    SslContext clients =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.OPENSSL_REFCNT)
            .trustManager(terms.trust())
            .endpointIdentificationAlgorithm(null)
            .ciphers(ciphers(terms))
            .build();
    SSLEngine client = clients.newEngine(ByteBufAllocator.DEFAULT);
    SSLEngine server = createEngine();
    try {
      ByteBuffer empty = ByteBuffer.allocate(0);
      ByteBuffer hello = ByteBuffer.allocate(HANDSHAKE_MESSAGE_BYTES_MAX);
      ByteBuffer answer = ByteBuffer.allocate(HANDSHAKE_MESSAGE_BYTES_MAX);
      client.wrap(empty, hello);
      server.unwrap(hello.flip(), answer);
      for (Runnable task; (task = server.getDelegatedTask()) != null; ) {
        task.run();
      }
      // Wrap twice: on failure, the first call only produces a TLS alert, and the second throws.
      server.wrap(empty, answer.clear());
      server.wrap(empty, answer.clear());
    } finally {
      ReferenceCountUtil.release(server);
      ReferenceCountUtil.release(client);
      ReferenceCountUtil.release(clients);
    }
  }

  /** Creates an engine, which the caller must release. Returns null after {@link #close}. */
  synchronized @Nullable SSLEngine newEngine() {
    return closed ? null : createEngine();
  }

  private SSLEngine createEngine() {
    if (ticketKeys != null) {
      ticketKeys.rotateIfDue();
    }
    ReferenceCountedOpenSslEngine engine =
        (ReferenceCountedOpenSslEngine) context.newEngine(ByteBufAllocator.DEFAULT);
    engine.setSSLParameters(perEngine);
    if (ticketKeys == null) {
      // Session resumption is off, so disable tickets on each engine. Netty enables TLS 1.3 tickets
      // on every new engine, regardless of the context's settings.
      SSL.setOptions(engine.sslPointer(), SSL.SSL_OP_NO_TICKET);
    }
    return engine;
  }

  /** The native context's reference count: one until closed, plus one per unreleased engine. */
  int references() {
    return context.refCnt();
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      context.release();
    }
  }
}
