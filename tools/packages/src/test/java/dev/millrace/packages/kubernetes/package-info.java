/**
 * Tests of the Helm chart on a Kubernetes cluster that needs no container engine.
 *
 * <p>{@link Cluster} starts the real {@link ControlPlane}, isolated in Linux namespaces. Components
 * that would modify the host are replaced by fakes: {@link Kubelet} runs the pods, {@link
 * Provisioner} creates volumes, {@link ClusterDns} resolves names, and {@link ServiceProxy}
 * forwards connections to Services. {@link ManualCluster} starts the same cluster for manual use.
 */
package dev.millrace.packages.kubernetes;
