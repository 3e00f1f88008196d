package dev.millrace.engine.admin.info;

import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.Config;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/**
 * The Server section of INFO.
 *
 * <p>Owned by: executor thread.
 */
public record ServerInfo(Config config, ServerStatus server, LongSupplier clockMillis) {
  private static final long LRU_CLOCK_MAX = (1 << 24) - 1;

  /**
   * Facts about this process. Collecting them reads several files in /proc, so this holder class
   * defers the work until the first INFO.
   */
  private static final class ThisProcess {
    static final long ID = ProcessHandle.current().pid();
    static final String EXECUTABLE =
        ByteText.of(ProcessHandle.current().info().command().orElse(""));

    /** Formatted like the output of uname. */
    static final String SYSTEM =
        String.join(
            " ",
            System.getProperty("os.name"),
            System.getProperty("os.version"),
            System.getProperty("os.arch", "").replace("amd64", "x86_64"));
  }

  public InfoSection section() {
    return InfoSection.of("Server", this::write);
  }

  private void write(InfoWriter out) {
    long now = clockMillis.getAsLong();
    long uptimeSeconds = server.uptimeSeconds();
    Path file = config.file();
    out.field("redis_version", server.redisVersion());
    out.field("redis_git_sha1", "00000000");
    out.field("redis_git_dirty", 0);
    out.field("redis_build_id", "0");
    out.field("redis_mode", config.mode().word());
    out.field("millrace_version", server.version());
    out.field("os", ThisProcess.SYSTEM);
    out.field("arch_bits", 64);
    out.field("monotonic_clock", "POSIX clock_gettime");
    out.field("multiplexing_api", server.transport());
    out.field("atomicvar_api", "VarHandle");
    out.field("gcc_version", "0.0.0");
    out.field("java_version", System.getProperty("java.version", ""));
    out.field("process_id", ThisProcess.ID);
    out.field("process_supervised", server.supervisor());
    out.field("run_id", server.runId());
    out.field("tcp_port", server.port());
    out.field("server_time_usec", now * 1000);
    out.field("uptime_in_seconds", uptimeSeconds);
    out.field("uptime_in_days", uptimeSeconds / 86400);
    out.field("hz", config.server.hz.value());
    out.field("configured_hz", config.server.hz.value());
    out.field("lru_clock", now / 1000 & LRU_CLOCK_MAX);
    out.field("executable", ThisProcess.EXECUTABLE);
    out.field("config_file", file == null ? "" : ByteText.of(file.toString()));
    out.field("io_threads_active", config.network.ioThreads.value() > 1);
    out.field("warm_up_state", server.warmUpState());
    out.field("tls_engine", server.tlsEngine());
    out.field("tls_engine_reason", server.tlsEngineReason());
    server.tlsExpiries().forEach((field, seconds) -> out.field(field, seconds.longValue()));
    if (config.server.availabilityZone.isSet()) {
      out.field("availability_zone", config.server.availabilityZone.text());
    }
    if (!config.server.redisVersion.value().isRedis70()) {
      writeListeners(out);
    }
    long shutdownInMillis = server.shutdownInMillis();
    if (shutdownInMillis >= 0) {
      out.field("shutdown_in_milliseconds", shutdownInMillis);
    }
  }

  /**
   * Writes the {@code listenerN} fields. As in Redis, N is 0 for TCP, 1 for the Unix socket and 2
   * for TLS.
   */
  private void writeListeners(InfoWriter out) {
    String addresses = ",bind=" + String.join(",bind=", config.network.bind.value());
    if (config.network.port.value() != 0) {
      out.field("listener0", "name=tcp" + addresses + ",port=" + config.network.port.value());
    }
    if (config.network.unixsocket.isSet()) {
      out.field("listener1", "name=unix,bind=" + config.network.unixsocket.text());
    }
    if (config.tls.port.value() != 0) {
      out.field("listener2", "name=tls" + addresses + ",port=" + config.tls.port.value());
    }
  }
}
