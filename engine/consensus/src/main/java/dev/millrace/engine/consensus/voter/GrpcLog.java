package dev.millrace.engine.consensus.voter;

import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/** Redirects gRPC's warnings from standard error to the server log, one line each. */
final class GrpcLog extends Handler {
  /** Held here, because an unreferenced logger is collected and loses its settings. */
  private static final Logger GRPC = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

  private static final GrpcLog INSTANCE = new GrpcLog();

  private GrpcLog() {}

  static void install() {
    GRPC.setLevel(Level.WARNING);
    GRPC.setUseParentHandlers(false);
    GRPC.removeHandler(INSTANCE);
    GRPC.addHandler(INSTANCE);
  }

  @Override
  public void publish(LogRecord record) {
    String text = String.valueOf(new SimpleFormatter().formatMessage(record));
    // Skip DNS failures, which PeerFaults logs once with the voter's address.
    if (!text.contains("Failed to resolve name")) {
      String cause = record.getThrown() == null ? "" : ": " + record.getThrown();
      LoggerFactory.getLogger(record.getLoggerName())
          .warn("gRPC: {}{}", text.lines().findFirst().orElse(""), cause);
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
