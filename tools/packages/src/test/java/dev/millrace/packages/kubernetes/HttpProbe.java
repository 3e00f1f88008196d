package dev.millrace.packages.kubernetes;

import static java.util.Objects.requireNonNullElse;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Probe;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** An HTTP probe of one container instance. Owned by: the pod's thread. */
final class HttpProbe {
  enum Result {
    UNKNOWN,
    SUCCESS,
    FAILURE
  }

  private final @Nullable Probe probe;
  private final Container container;
  private final String address;
  private Instant due;
  private int failures;
  private Result result = Result.UNKNOWN;

  /**
   * Creates the probe of a container.
   *
   * @param probe the probe's settings, or null if the container has none. In that case {@link
   *     #poll} always succeeds.
   */
  HttpProbe(@Nullable Probe probe, Container container, String address) {
    this.probe = probe;
    this.container = container;
    this.address = address;
    due =
        Instant.now()
            .plusSeconds(probe == null ? 0 : requireNonNullElse(probe.getInitialDelaySeconds(), 0));
  }

  /**
   * Sends a request if one is due, and returns the probe's current state. The state becomes FAILURE
   * only after {@code failureThreshold} consecutive requests have failed.
   */
  Result poll() {
    if (probe == null) {
      return Result.SUCCESS;
    }
    if (!Instant.now().isBefore(due)) {
      due = Instant.now().plusSeconds(probe.getPeriodSeconds());
      if (succeeds(probe)) {
        failures = 0;
        result = Result.SUCCESS;
      } else if (++failures >= probe.getFailureThreshold()) {
        result = Result.FAILURE;
      }
    }
    return result;
  }

  Result result() {
    return result;
  }

  private boolean succeeds(Probe probe) {
    URI uri =
        URI.create(
            "http://"
                + address
                + ":"
                + number(probe.getHttpGet().getPort())
                + probe.getHttpGet().getPath());
    try {
      HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
      request.setConnectTimeout(1000 * probe.getTimeoutSeconds());
      request.setReadTimeout(1000 * probe.getTimeoutSeconds());
      request.setRequestProperty("Connection", "close");
      try {
        return request.getResponseCode() >= 200 && request.getResponseCode() < 400;
      } finally {
        request.disconnect();
      }
    } catch (IOException _) {
      return false;
    }
  }

  private int number(IntOrString port) {
    return port.getIntVal() != null
        ? port.getIntVal()
        : container.getPorts().stream()
            .filter(named -> port.getStrVal().equals(named.getName()))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("No port is named " + port.getStrVal()))
            .getContainerPort();
  }
}
