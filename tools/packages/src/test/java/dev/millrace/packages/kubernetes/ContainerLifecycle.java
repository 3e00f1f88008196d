package dev.millrace.packages.kubernetes;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerStateBuilder;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.ContainerStatusBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import java.time.Duration;
import java.time.Instant;

/** Starts, probes, restarts and stops one container. Owned by: the pod's thread. */
final class ContainerLifecycle {
  private static final int BACKOFF_SECONDS_MAX = 10;
  private static final int KILLED = 128 + 9;

  private sealed interface State {}

  private record Waiting(String reason, String message, Instant until) implements State {}

  private record Running(
      ContainerRuntime.Started process, HttpProbe startup, HttpProbe liveness, HttpProbe readiness)
      implements State {}

  private record Stopping(ContainerRuntime.Started process, Instant deadline) implements State {}

  private record Terminated(int status) implements State {}

  private final Pod pod;
  private final Container container;
  private final Node node;
  private final ContainerRuntime runtime;
  private final String address;
  private String restartPolicy;
  private State state = new Waiting("ContainerCreating", "", Instant.now());
  private boolean isReady;
  private int starts;

  ContainerLifecycle(
      Pod pod, Container container, Node node, ContainerRuntime runtime, String address) {
    this.pod = pod;
    this.container = container;
    this.node = node;
    this.runtime = runtime;
    this.address = address;
    String policy = pod.getSpec().getRestartPolicy();
    restartPolicy =
        policy.equals("Always") && pod.getSpec().getInitContainers().contains(container)
            ? "OnFailure"
            : policy;
  }

  void advance() throws Exception {
    switch (state) {
      case Waiting waiting -> {
        if (Instant.now().isAfter(waiting.until)) {
          start();
        }
      }
      case Running running when running.process.parent().isAlive() -> probe(running);
      case Running running -> {
        int status = running.process.parent().exitValue();
        if (status != 0 || restartPolicy.equals("Always")) {
          report("exited by itself with status " + status);
        }
        exited(status);
      }
      case Stopping stopping when !stopping.process.parent().isAlive() ->
          exited(stopping.process.parent().exitValue());
      case Stopping stopping when Instant.now().isAfter(stopping.deadline) -> {
        report("outlived its grace period");
        kill();
      }
      case Stopping _, Terminated _ -> {}
    }
  }

  private void start() throws Exception {
    try {
      state =
          new Running(
              runtime.start(container),
              new HttpProbe(container.getStartupProbe(), container, address),
              new HttpProbe(container.getLivenessProbe(), container, address),
              new HttpProbe(container.getReadinessProbe(), container, address));
      starts++;
      node.supervisor().record(this + " started at " + address + " from " + container.getImage());
    } catch (ApiObjects.Missing e) {
      state =
          new Waiting("CreateContainerConfigError", String.valueOf(e.getMessage()), Instant.now());
    }
  }

  private void probe(Running running) {
    HttpProbe.Result startup =
        running.startup.result() == HttpProbe.Result.SUCCESS
            ? HttpProbe.Result.SUCCESS
            : running.startup.poll();
    if (startup == HttpProbe.Result.UNKNOWN) {
      return;
    }
    if (startup == HttpProbe.Result.FAILURE
        || running.liveness.poll() == HttpProbe.Result.FAILURE) {
      report("failed its startup or liveness probe");
      stop(running, pod.getSpec().getTerminationGracePeriodSeconds());
    } else if (isReady != (running.readiness.poll() == HttpProbe.Result.SUCCESS)) {
      isReady = !isReady;
      node.supervisor().record(this + (isReady ? " is ready" : " is not ready"));
    }
  }

  private void exited(int status) {
    node.supervisor().record(this + " exited with status " + status);
    isReady = false;
    boolean restarts =
        restartPolicy.equals("Always") || restartPolicy.equals("OnFailure") && status != 0;
    state =
        restarts
            ? new Waiting(
                "CrashLoopBackOff",
                "exit status " + status,
                Instant.now().plusSeconds(Math.min(2 * starts, BACKOFF_SECONDS_MAX)))
            : new Terminated(status);
  }

  private void stop(Running running, long graceSeconds) {
    node.supervisor().record(this + " is stopping");
    if (container.getLifecycle() == null) {
      running.process.terminate();
    } else {
      // The preStop hook must be a sleep, because PodFeatures rejects any other hook.
      String seconds = container.getLifecycle().getPreStop().getExec().getCommand().getLast();
      node.supervisor()
          .start(() -> {
            Thread.sleep(Duration.ofSeconds(Long.parseLong(seconds)));
            running.process.terminate();
          });
    }
    state = new Stopping(running.process, Instant.now().plusSeconds(graceSeconds));
  }

  /** Stops the container for good, because its pod is deleted. */
  void terminate(long graceSeconds) {
    restartPolicy = "Never";
    switch (state) {
      case Running running -> stop(running, graceSeconds);
      case Waiting _ -> state = new Terminated(KILLED);
      case Stopping _, Terminated _ -> {}
    }
  }

  /** Ends the process without warning, as a crash does. */
  void kill() {
    ContainerRuntime.Started process =
        switch (state) {
          case Running running -> running.process;
          case Stopping stopping -> stopping.process;
          case Waiting _, Terminated _ -> null;
        };
    if (process != null) {
      process.kill();
      process.parent().onExit().join();
      exited(KILLED);
    }
  }

  private void report(String incident) {
    node.supervisor().record(this + " " + incident);
    node.incidents().add(this + " " + incident);
  }

  boolean hasTerminated() {
    return state instanceof Terminated;
  }

  boolean hasSucceeded() {
    return state.equals(new Terminated(0));
  }

  ContainerStatus status() {
    ContainerStateBuilder reported = new ContainerStateBuilder();
    switch (state) {
      case Waiting waiting -> reported.withNewWaiting(waiting.message, waiting.reason);
      case Running _, Stopping _ -> reported.withNewRunning().endRunning();
      case Terminated(int status) ->
          reported
              .withNewTerminated()
              .withExitCode(status)
              .withReason(status == 0 ? "Completed" : "Error")
              .endTerminated();
    }
    return new ContainerStatusBuilder()
        .withName(container.getName())
        .withImage(container.getImage())
        .withImageID("")
        .withReady(isReady)
        .withRestartCount(Math.max(0, starts - 1))
        .withState(reported.build())
        .build();
  }

  @Override
  public String toString() {
    return pod.getMetadata().getName() + "/" + container.getName();
  }
}
