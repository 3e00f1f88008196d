package dev.millrace.engine.web;

import dev.millrace.engine.plugin.PluginContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets up the HTTP server and owns its single thread.
 *
 * <p>Threads: any except the http thread.
 */
final class WebServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WebServer.class);
  private static final int CONNECTIONS_MAX = 128;
  private static final Duration CONNECTION_LIFETIME = Duration.ofSeconds(15);

  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("http", true), NioIoHandler.newFactory());

  private final WriteRoutes writes;

  /** Starts listening. */
  WebServer(
      PluginContext server,
      String host,
      int port,
      Supplier<byte[]> password,
      BooleanSupplier showsKeyNames)
      throws IOException {
    writes = new WriteRoutes(server, showsKeyNames);
    Routes routes;
    try {
      InetAddress address = InetAddress.getByName(host);
      Access access = new Access(host, address.isLoopbackAddress(), password);
      routes = new Routes(server, access, writes, loop);
      new HttpListener(routes::respond, CONNECTIONS_MAX, CONNECTION_LIFETIME)
          .bind(loop, new InetSocketAddress(address, port));
    } catch (IOException e) {
      close();
      throw new IOException(
          "cannot listen on http-port " + port + " at " + host + ": " + e.getMessage(), e);
    }
    var _ = loop.scheduleWithFixedDelay(routes::sample, 1, 1, TimeUnit.SECONDS);
    if (server.config().mode().hasDataset()) {
      var _ = loop.scheduleWithFixedDelay(writes::tick, 1, 1, TimeUnit.SECONDS);
    }
    LOG.info("Serving metrics and the status page at http://{}:{}/", host, port);
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    writes.close();
  }
}
