package dev.millrace.bench.comparison;

import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.servers.Programs;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options for CPU pinning and the load generator. */
public final class MachineOptions {
  @Option(names = "--server-cpus", description = "Cores for the servers, as for taskset -c.")
  private @Nullable String serverCpus;

  @Option(names = "--client-cpus", description = "Cores for the load generator, as for taskset -c.")
  private @Nullable String clientCpus;

  @Option(names = "--client-io", description = "The own generator's I/O: io_uring or epoll.")
  private LoadGenerator.Io clientIo = LoadGenerator.Io.IO_URING;

  @Option(names = "--cc", description = "The C compiler that builds the own generator.")
  private String compiler = "cc";

  private final int cores = Runtime.getRuntime().availableProcessors();

  public LoadGenerator generator(boolean withTls) throws IOException, InterruptedException {
    return new LoadGenerator(compiler, clientIo, withTls);
  }

  /**
   * Returns the taskset command that sets a server's CPU affinity. Without it, the server would
   * inherit the affinity of this process.
   */
  public List<String> serverPrefix() {
    String cpus = serverCpus == null && clientCpus != null ? "0-" + (cores - 1) : serverCpus;
    return cpus == null ? List.of() : List.of("taskset", "-c", cpus);
  }

  /**
   * Pins this process to {@code --client-cpus}. The load generator processes inherit the affinity.
   */
  public void pinThisProcess() throws IOException {
    if (clientCpus != null) {
      String pid = Long.toString(ProcessHandle.current().pid());
      Programs.output(new ProcessBuilder("taskset", "-a", "-p", "-c", clientCpus, pid));
    }
  }

  /** Describes the machine for the report. */
  public String describe() {
    return Markdown.format(
        "%s %s, %d cores%s%s, Java %s",
        System.getProperty("os.name"),
        System.getProperty("os.version"),
        cores,
        serverCpus == null ? "" : ", servers on " + serverCpus,
        clientCpus == null ? "" : ", generator on " + clientCpus,
        System.getProperty("java.version"));
  }
}
