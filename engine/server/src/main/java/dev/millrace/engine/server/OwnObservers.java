package dev.millrace.engine.server;

import dev.millrace.engine.admin.hotkeys.HotKeys;
import dev.millrace.engine.admin.latency.LatencyMonitor;
import dev.millrace.engine.admin.latency.Slowlog;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.pipeline.CallObserver;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.pubsub.Monitors;
import dev.millrace.engine.tracking.Tracking;

/**
 * The built-in command observers, excluding those of plugins. Each has its own field so that the
 * calls can be inlined, as in {@code Guards}.
 *
 * <p>Owned by: executor thread.
 */
record OwnObservers(
    Slowlog slowlog, LatencyMonitor latency, Monitors monitors, Tracking tracking, HotKeys hotKeys)
    implements CallObserver {
  OwnObservers(Core core, ClientServices clients) {
    this(
        new Slowlog(core.config(), core.clock()::wallMillis, core.dataset().call),
        new LatencyMonitor(core.config().server, core.clock()::wallMillis),
        clients.messaging().monitors(),
        clients.tracking(),
        new HotKeys(
            core.environment(),
            core.dataset().call,
            () -> core.dataset().dispatching.serving().slots()));
  }

  @Override
  public void ran(Client client, Request request, Command command, long nanos) {
    slowlog.ran(client, request, command, nanos);
    latency.ran(client, request, command, nanos);
    monitors.ran(client, request, command, nanos);
    tracking.ran(client, request, command, nanos);
    hotKeys.ran(request, command, nanos);
  }

  @Override
  public void blocked(Client client, Request request, Command command) {
    slowlog.blocked(client, request, command);
    latency.blocked(client, request, command);
    monitors.blocked(client, request, command);
    tracking.blocked(client, request, command);
  }

  @Override
  public void begins(Client client, Request request, Command command) {
    slowlog.begins(client, request, command);
    latency.begins(client, request, command);
    monitors.begins(client, request, command);
    tracking.begins(client, request, command);
  }

  @Override
  public void ranInScript(Client client, Request request, Command command, long nanos) {
    slowlog.ranInScript(client, request, command, nanos);
    latency.ranInScript(client, request, command, nanos);
    monitors.ranInScript(client, request, command, nanos);
    tracking.ranInScript(client, request, command, nanos);
  }

  @Override
  public void refused(Client client, Request request, Command command) {
    slowlog.refused(client, request, command);
    latency.refused(client, request, command);
    monitors.refused(client, request, command);
    tracking.refused(client, request, command);
  }
}
