package dev.millrace.engine.server;

import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.NetworkSettings;
import dev.millrace.engine.net.NetworkOptions;
import dev.millrace.engine.net.transport.TransportChoice;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.pubsub.Outbox;
import java.util.List;

/** Translates the network directives into network options and limits. */
final class NetworkDirectives {
  private NetworkDirectives() {}

  /** The initial listener options. */
  static NetworkOptions options(NetworkSettings settings) {
    return new NetworkOptions(
        settings.port.value() == 0 ? List.of() : settings.bind.value(),
        settings.port.intValue(),
        settings.ioThreads.intValue(),
        settings.tcpKeepalive.intValue(),
        settings.tcpBacklog.intValue(),
        transport(settings));
  }

  /** Applies the request and reply limits, now and whenever they change. */
  static void watch(NetworkSettings settings, RequestLimits limits, Outbox outbox) {
    Runnable apply =
        () -> {
          limits.maxBulkBytes(settings.protoMaxBulkLen.value());
          limits.queryBufferBytes(settings.clientQueryBufferLimit.value());
        };
    apply.run();
    outbox.limitsChanged();
    settings.protoMaxBulkLen.onChange(apply::run);
    settings.clientQueryBufferLimit.onChange(apply::run);
    settings.clientOutputBufferLimit.onChange(outbox::limitsChanged);
    settings.ioTransport.onChange(() -> {
      throw new ConfigException("it can only be set at startup");
    });
  }

  private static TransportChoice transport(NetworkSettings settings) {
    return switch (settings.ioTransport.value()) {
      case AUTO -> TransportChoice.AUTO;
      case IO_URING -> TransportChoice.IO_URING;
      case EPOLL -> TransportChoice.EPOLL;
      case NIO -> TransportChoice.NIO;
    };
  }
}
