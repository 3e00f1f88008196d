package dev.millrace.engine.web;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one HTTP request per connection, and limits the number, lifetime and input size of
 * connections (law L7). No thread waits for a client. At the connection limit, a new connection
 * evicts the oldest incomplete request, or else the oldest connection, so stalled clients cannot
 * block a health check.
 *
 * <p>Owned by: http thread.
 */
final class HttpListener {
  private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);
  private static final int LINE_BYTES_MAX = 4 * 1024;
  private static final int HEADER_BYTES_MAX = 32 * 1024;
  private static final int INPUT_BYTES_MAX = 64 * 1024;

  private final Function<HttpRequest, CompletableFuture<Response>> responder;
  private final int connectionsMax;
  private final Duration lifetime;

  // Every open connection is in exactly one of these two sets, ordered oldest first.
  private final SequencedSet<Channel> reading = new LinkedHashSet<>();
  private final SequencedSet<Channel> responding = new LinkedHashSet<>();

  HttpListener(
      Function<HttpRequest, CompletableFuture<Response>> responder,
      int connectionsMax,
      Duration lifetime) {
    this.responder = responder;
    this.connectionsMax = connectionsMax;
    this.lifetime = lifetime;
  }

  /**
   * Starts listening on a single-threaded event loop, until that loop shuts down. Call this from
   * outside the loop.
   */
  void bind(EventLoopGroup loop, InetSocketAddress address) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    admit(channel);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
  }

  private void admit(Channel channel) {
    if (reading.size() + responding.size() >= connectionsMax) {
      close((reading.isEmpty() ? responding : reading).removeFirst());
    }
    reading.add(channel);
    Future<?> deadline =
        channel
            .eventLoop()
            .schedule(() -> close(channel), lifetime.toNanos(), TimeUnit.NANOSECONDS);
    var _ =
        channel
            .closeFuture()
            .addListener(_ -> {
              deadline.cancel(false);
              reading.remove(channel);
              responding.remove(channel);
            });
    HttpDecoderConfig limits =
        new HttpDecoderConfig()
            .setMaxInitialLineLength(LINE_BYTES_MAX)
            .setMaxHeaderSize(HEADER_BYTES_MAX);
    channel.pipeline().addLast(new InputLimit(), new HttpServerCodec(limits), new Exchange());
  }

  private static void close(Channel channel) {
    var _ = channel.close();
  }

  private CompletableFuture<Response> respond(HttpRequest request) {
    if (request.decoderResult().isSuccess()) {
      return responder.apply(request);
    }
    HttpResponseStatus status =
        switch (request.decoderResult().cause()) {
          case TooLongHttpLineException _ -> HttpResponseStatus.REQUEST_URI_TOO_LONG;
          case TooLongHttpHeaderException _ -> HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE;
          default -> HttpResponseStatus.BAD_REQUEST;
        };
    return CompletableFuture.completedFuture(Response.line(status, status.reasonPhrase()));
  }

  /**
   * Closes a connection that sends too many bytes in total. Netty's HTTP codec alone would accept
   * any amount of empty lines, body data or further requests.
   */
  private static final class InputLimit extends ChannelInboundHandlerAdapter {
    private long receivedBytes;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf input = (ByteBuf) message;
      receivedBytes += input.readableBytes();
      if (receivedBytes > INPUT_BYTES_MAX) {
        input.release();
        close(context.channel());
      } else {
        context.fireChannelRead(input);
      }
    }
  }

  /** Responds to a connection's first request and discards the rest. */
  private final class Exchange extends SimpleChannelInboundHandler<Object> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
      Channel channel = context.channel();
      if (message instanceof HttpRequest request && reading.remove(channel)) {
        responding.add(channel);
        var _ =
            respond(request)
                .thenAccept(response -> {
                  var _ =
                      channel
                          .writeAndFlush(response.message())
                          .addListener(ChannelFutureListener.CLOSE);
                });
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      // When the client closes its sending side, close the connection only if the request is
      // incomplete. After a complete request, the client may still be waiting for the response.
      if (event instanceof ChannelInputShutdownEvent && reading.contains(context.channel())) {
        close(context.channel());
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (!(cause instanceof IOException)) {
        LOG.warn("Closing an HTTP connection after an unexpected error", cause);
      }
      close(context.channel());
    }
  }
}
