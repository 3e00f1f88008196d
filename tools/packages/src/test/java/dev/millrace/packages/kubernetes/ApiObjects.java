package dev.millrace.packages.kubernetes;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.discovery.v1.Endpoint;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.informers.cache.Store;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A local cache of Kubernetes API objects, kept up to date by watches. Thread-safe. */
final class ApiObjects {
  private final Map<Class<?>, Store<? extends HasMetadata>> stores = new HashMap<>();

  /** Thrown when a pod references an object that does not exist yet. */
  static final class Missing extends Exception {
    Missing(String what) {
      super(what + " not found");
    }
  }

  ApiObjects(KubernetesClient client) {
    for (Class<? extends HasMetadata> kind :
        List.of(
            Pod.class,
            Secret.class,
            ConfigMap.class,
            PersistentVolumeClaim.class,
            Service.class,
            EndpointSlice.class)) {
      stores.put(kind, client.resources(kind).inAnyNamespace().inform().getStore());
    }
  }

  <T> List<T> all(Class<T> kind) {
    return requireNonNull(stores.get(kind)).list().stream().map(kind::cast).toList();
  }

  /**
   * Finds a Kubernetes object by name.
   *
   * @param referrer the object that refers to it, such as the pod that mounts a Secret. Only that
   *     object's namespace is searched.
   */
  <T> Optional<T> find(Class<T> kind, HasMetadata referrer, String name) {
    String key = referrer.getMetadata().getNamespace() + "/" + name;
    return Optional.ofNullable(requireNonNull(stores.get(kind)).getByKey(key)).map(kind::cast);
  }

  <T> T require(Class<T> kind, HasMetadata referrer, String name) throws Missing {
    return find(kind, referrer, name)
        .orElseThrow(() -> new Missing(kind.getSimpleName() + " " + name));
  }

  List<EndpointSlice> slices(Service service) {
    return all(EndpointSlice.class).stream()
        .filter(slice -> slice.hasOwnerReferenceFor(service))
        .toList();
  }

  static List<Endpoint> readyEndpoints(EndpointSlice slice) {
    return requireNonNullElse(slice.getEndpoints(), List.<Endpoint>of()).stream()
        .filter(endpoint -> endpoint.getConditions().getReady())
        .toList();
  }
}
