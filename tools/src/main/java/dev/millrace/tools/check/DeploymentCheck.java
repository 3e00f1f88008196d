package dev.millrace.tools.check;

import dev.millrace.engine.server.ServerTables;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.Session;
import dev.millrace.tools.resp.SlotRange;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Checks a running server, or all masters of its cluster. A master that fails is reported as not
 * checked.
 *
 * <p>Owned by: one thread.
 */
final class DeploymentCheck implements AutoCloseable {
  private static final int REPLY_SECONDS_MAX = 30;

  /** The options of {@link CheckCommand}. */
  record Options(long keysMax, Duration measure, Duration outage) {}

  @FunctionalInterface
  private interface Step {
    void run(Instance server) throws IOException, InterruptedException;
  }

  private final Login login;
  private final Options options;
  private final ServerTables millrace;
  private final List<Session> sessions = new ArrayList<>();
  private final List<Instance> servers = new ArrayList<>();
  private final List<String> gaps = new ArrayList<>();
  private final Map<Address, RunningConfig> configs = new HashMap<>();

  DeploymentCheck(Login login, Options options, ServerTables millrace) {
    this.login = login;
    this.options = options;
    this.millrace = millrace;
  }

  Report run(Address address) throws IOException, InterruptedException {
    Instance given = connect(address);
    InfoText info = given.info("default");
    if (!ServerCheck.isClusterNode(info)) {
      servers.add(given);
      checkAll();
      return given.report();
    }
    if (info.text("role").equals("master")) {
      servers.add(given);
    }
    addMasters(given);
    if (servers.isEmpty()) {
      servers.add(given);
    }
    checkAll();
    Report cluster =
        Report.ofCluster(address.toString(), servers.stream().map(Instance::report).toList());
    gaps.forEach(gap -> cluster.add(Section.NOT_CHECKED, "cluster", gap));
    return cluster;
  }

  /** After {@link #run}, drafts a configuration from that of the first master. */
  ConfigDraft draft(Report report) throws IOException {
    Address first = servers.getFirst().session().address();
    RunningConfig config = configs.get(first);
    if (config == null) {
      throw new IOException(
          "nothing was written: "
              + first
              + " does not show CONFIG GET * and ACL LIST, so the file could lack its passwords. Use"
              + " a user that may run both, or give its redis.conf, or leave out --write");
    }
    return config.draft(first.toString(), options.outage, report);
  }

  private Instance connect(Address address) throws IOException {
    Session session = new Session(login, address, REPLY_SECONDS_MAX);
    sessions.add(session);
    return new Instance(session, new Report(address.toString()));
  }

  private void addMasters(Instance given) {
    List<SlotRange> ranges;
    try {
      ranges = SlotRange.allOf(given.connection(), given.session().address());
    } catch (IOException e) {
      gaps.add("the other masters, because CLUSTER SLOTS failed: " + e.getMessage());
      return;
    }
    for (Address address : ranges.stream().map(SlotRange::master).distinct().toList()) {
      try {
        Instance master = connect(address);
        if (servers.stream().noneMatch(known -> known.session().isSameServer(master.session()))) {
          servers.add(master);
        }
      } catch (IOException e) {
        addGap(address, e);
      }
    }
  }

  private void checkAll() throws IOException, InterruptedException {
    List<Long> sizes = new ArrayList<>();
    forEach(server -> sizes.add(server.keyCount()));
    TypeScan.Limit limit = new TypeScan.Limit(options.keysMax, Collections.max(sizes));
    forEach(server -> {
      RunningConfig config = new ServerCheck(server, millrace).run(limit);
      if (config != null) {
        configs.put(server.session().address(), config);
      }
    });

    // One period serves all masters.
    Map<Address, Sizing.Start> starts = new HashMap<>();
    forEach(server -> starts.put(server.session().address(), Sizing.Start.of(server, millrace)));
    long beganNanos = System.nanoTime();
    try (Work _ =
        Work.begin(
            "measuring the write rate",
            options.measure.toNanos(),
            () -> System.nanoTime() - beganNanos)) {
      Thread.sleep(options.measure);
    }
    forEach(server ->
        Objects.requireNonNull(starts.get(server.session().address()))
            .finish(server, millrace, options.outage));
  }

  /** Drops a server that fails, unless it is the last one. */
  private void forEach(Step step) throws IOException, InterruptedException {
    for (Instance server : List.copyOf(servers)) {
      try {
        step.run(server);
      } catch (IOException e) {
        if (servers.size() == 1) {
          throw e;
        }
        servers.remove(server);
        addGap(server.session().address(), e);
      }
    }
  }

  private void addGap(Address master, IOException failure) {
    gaps.add("the master " + master + ": " + failure.getMessage());
  }

  @Override
  public void close() throws IOException {
    for (Session session : sessions) {
      session.close();
    }
  }
}
