package dev.millrace.packages.kubernetes;

import static java.util.Objects.requireNonNullElse;

import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.discovery.v1.Endpoint;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A fake kube-proxy. It accepts connections at a Service's address and forwards each to a ready
 * pod.
 */
final class ServiceProxy {
  private static final int CONNECT_TIMEOUT_MILLIS = 2000;

  private final ApiObjects objects;
  private final Supervisor supervisor;
  private final Set<InetSocketAddress> listening = new HashSet<>();

  ServiceProxy(ApiObjects objects, Supervisor supervisor) {
    this.objects = objects;
    this.supervisor = supervisor;
  }

  void reconcile() throws IOException {
    for (Service service : objects.all(Service.class)) {
      for (ServicePort port : service.getSpec().getPorts()) {
        String host = service.getSpec().getClusterIP();
        if (!host.equals("None") && listening.add(new InetSocketAddress(host, port.getPort()))) {
          listen(new ServerSocket(port.getPort(), 0, InetAddress.ofLiteral(host)), service, port);
        }
      }
    }
  }

  private void listen(ServerSocket listener, Service service, ServicePort port) {
    supervisor.start(() -> {
      for (int turn = 0; ; turn++) {
        Socket client = listener.accept();
        List<InetSocketAddress> backends = backends(service, port);
        if (backends.isEmpty()) {
          client.close();
        } else {
          InetSocketAddress backend = backends.get(turn % backends.size());
          supervisor.start(() -> forward(client, backend));
        }
      }
    });
  }

  private List<InetSocketAddress> backends(Service service, ServicePort port) {
    List<InetSocketAddress> backends = new ArrayList<>();
    for (EndpointSlice slice : objects.slices(service)) {
      for (Endpoint endpoint : ApiObjects.readyEndpoints(slice)) {
        slice.getPorts().stream()
            .filter(target -> target.getName().equals(requireNonNullElse(port.getName(), "")))
            .forEach(target ->
                backends.add(
                    new InetSocketAddress(endpoint.getAddresses().getFirst(), target.getPort())));
      }
    }
    return backends;
  }

  private void forward(Socket client, InetSocketAddress backend) {
    try (client;
        Socket server = new Socket()) {
      server.connect(backend, CONNECT_TIMEOUT_MILLIS);
      supervisor.start(() -> copy(client, server));
      copy(server, client);
    } catch (IOException _) {
      // Forwarding failed. The client will notice, because its socket is now closed.
    }
  }

  private static void copy(Socket from, Socket to) throws IOException {
    try {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException _) {
      to.close();
    }
  }
}
