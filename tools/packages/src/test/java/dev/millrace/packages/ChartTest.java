package dev.millrace.packages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the packaged Helm chart by rendering it, without a cluster. */
@Tag("long")
class ChartTest {
  private static final String CHART = "millrace-1.2.3.tgz";
  private static final String HELM =
      Objects.requireNonNullElse(
              System.getenv("HELM"),
              System.getProperty("user.home") + "/.cache/millrace/helm-4.2.0/bin")
          + "/helm";
  private static final String EVERYTHING =
      "tls.existingSecret=tls,tls.clientCertificates=true,auth.usersKey=users,backup.url=s3://b/new,"
          + "restore.url=s3://b/old,restore.to=2026-01-31T17:31:00Z,bucket.endpoint=https://s3.invalid,"
          + "bucket.existingSecret=keys,bucket.caSecret=ca,monitoring.podMonitor=true,"
          + "monitoring.rules=true,image.pullSecrets={pull},pods.labels.team=a";

  @TempDir private static Path directory;

  @BeforeAll
  static void pack() throws Exception {
    pack(directory);
    Files.writeString(directory.resolve("kubeconfig"), "apiVersion: v1\nkind: Config\n");
    Files.writeString(
        directory.resolve("required.yaml"),
        "image: {repository: millrace}\nauth: {existingSecret: auth}\n");
  }

  private static byte[] pack(Path into) throws Exception {
    String script = Path.of("pack-chart").toAbsolutePath().toString();
    Program.run(into, "env", "SOURCE_DATE_EPOCH=1", script, "1.2.3", ".").outputOfSuccess();
    return Files.readAllBytes(into.resolve(CHART));
  }

  private static Program helm(String values, String... command) throws Exception {
    List<String> line = new ArrayList<>(List.of(HELM, "--kubeconfig", "kubeconfig"));
    line.addAll(List.of(command));
    line.addAll(List.of(CHART, "-n", "shop", "-f", "required.yaml", "--set", values));
    return Program.run(directory, line.toArray(String[]::new));
  }

  private static String render(String values) throws Exception {
    return helm(values, "template", "db").outputOfSuccess();
  }

  /**
   * Renders a parent chart that includes the Millrace chart twice, under the aliases "cache" and
   * "queue". The arguments are extra values for each alias.
   */
  private static Program parent(String cache, String queue) throws Exception {
    Path parent = Files.createTempDirectory(directory, "parent");
    Files.copy(
        directory.resolve(CHART), Files.createDirectory(parent.resolve("charts")).resolve(CHART));
    Files.writeString(
        parent.resolve("Chart.yaml"),
        """
        apiVersion: v2
        name: shop
        version: 1.0.0
        dependencies:
          - {name: millrace, version: 1.2.3, alias: cache}
          - {name: millrace, version: 1.2.3, alias: queue}
        """);
    String required = "mode: voters, image: {repository: millrace}, auth: {existingSecret: auth}";
    Files.writeString(
        parent.resolve("values.yaml"),
        "cache: {%s, %s}\nqueue: {%s, %s}\n".formatted(required, cache, required, queue));
    return Program.run(parent, HELM, "--kubeconfig", "../kubeconfig", "template", "db", ".");
  }

  private static List<String> all(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(each -> each.group(1)).toList();
  }

  @Test
  void theChartArchiveShouldBeReproducible(@TempDir Path again) throws Exception {
    assertThat(pack(again)).isEqualTo(Files.readAllBytes(directory.resolve(CHART)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "mode=single | StatefulSet",
        "auth.enabled=false,auth.existingSecret= | StatefulSet",
        "mode=single," + EVERYTHING + " | Deployment StatefulSet",
        "mode=voters | Deployment StatefulSet StatefulSet",
        "mode=voters,proxy.enabled=false,voters.replicas=5 | StatefulSet StatefulSet",
        "mode=voters," + EVERYTHING + " | Deployment Deployment StatefulSet StatefulSet"
      })
  void shouldPassLintAndRenderItsWorkloads(String values, String workloads) throws Exception {
    helm(values, "lint", "--strict").outputOfSuccess();

    String rendered = render(values);
    assertThat(all("\nkind: (Deployment|StatefulSet)", rendered))
        .containsExactly(workloads.split(" "));
    assertThat(rendered).contains("image: \"millrace:1.2.3\"").doesNotContain("<nil>", "e+0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "replicaCount=3 | replicaCount",
        "nodes.storage.sise=1Gi | sise",
        "auth.password=secret | 'password'",
        "mode=sentinel | /mode",
        "image.repository= | image.repository is required",
        "image.repository=registry:5000/millrace:1 | /image/repository",
        "auth.existingSecret= | auth.existingSecret is required",
        "auth.enabled=false | auth.enabled=true",
        "auth.enabled=false,auth.existingSecret=,service.type=LoadBalancer | service.type",
        "tls.clientCertificates=true | tls.existingSecret",
        "nodes.replicas=3 | nodes.replicas",
        "nodes.replicas=0 | /nodes/replicas",
        "mode=voters,nodes.replicas=1 | nodes.replicas",
        "mode=voters,voters.replicas=4 | /voters/replicas",
        "nodes.resources.limits.memory=null | memory",
        "nodes.resources.limits.memory=512m | /nodes/resources/limits/memory",
        "nodes.resources.limits.memory=128Mi | nodes.resources.limits.memory must be at least",
        "fullnameOverride=My.Cache | /fullnameOverride",
        "nodes.config=requirepass secret | nodes.config must not set requirepass",
        "nodes.config=REPLICAOF other 6379 | nodes.config must not set REPLICAOF",
        "nodes.config=appendonly no | would start without the data",
        "nodes.config=appenddirname other | nodes.config must not set appenddirname",
        "voters.config=port 1 | voters.config must not set port",
        "backup.url=/backup | /backup/url",
        "restore.to=yesterday | restore.url",
        "backup.url=s3://b/p,restore.url=s3://b/p/ | restore.url must differ"
      })
  void shouldRejectAnInvalidValueAndNameIt(String values, String name) throws Exception {
    Program refused = helm(values, "template", "db");

    assertThat(refused.status()).isNotZero();
    assertThat(refused.output()).contains(name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "123",
        "a.b",
        "a-name-of-the-36-characters-that-fit",
        "the-longest-name-that-helm-allows-has-53-characters-a"
      })
  void resourceNamesShouldBeValidForAnyHelmReleaseName(String release) throws Exception {
    String rendered = helm("mode=voters," + EVERYTHING, "template", release).outputOfSuccess();

    // Kubernetes builds a label by appending 11 characters to a StatefulSet's name. Labels are
    // limited to 63 characters, so a name may have at most 52.
    assertThat(all("\n  name: (.*)", rendered))
        .isNotEmpty()
        .allMatch(name -> name.matches("[a-z][a-z0-9-]{0,51}"));
  }

  @Test
  void includingTheChartTwiceShouldCreateDistinctNamesAndSelectors() throws Exception {
    String rendered = parent("nameOverride: cache", "fullnameOverride: jobs").outputOfSuccess();

    assertThat(all("\nkind: (.*\nmetadata:\n.*)", rendered)).doesNotHaveDuplicates();
    assertThat(all("serviceName: (.*)-node", rendered)).containsExactly("db-cache", "jobs");
    assertThat(all("kubernetes.io/name\\W+(\\w+)", rendered)).containsOnly("cache", "jobs");
    assertThat(parent("", "").output()).contains("give one a nameOverride");
  }

  @ParameterizedTest
  @ValueSource(strings = {"nameOverride=millrace", "fullnameOverride=db-millrace"})
  void aNameOverrideEqualToTheDefaultShouldChangeNothing(String value) throws Exception {
    assertThat(render(value)).isEqualTo(render("mode=single"));
  }

  @Test
  void shouldOmitUserAndGroupIdsWhenThePlatformAssignsThem() throws Exception {
    String omit = "pods: {omitIds: true}";
    assertThat(parent(omit, omit + ", nameOverride: queue").outputOfSuccess())
        .contains("runAsNonRoot")
        .doesNotContain(":999");

    String adapt = "global.compatibility.openshift.adaptSecurityContext=";
    assertThat(render(adapt + "force")).doesNotContain(":999");
    assertThat(render(adapt + "force,pods.omitIds=false")).contains(":999");
    assertThat(render(adapt + "auto")).contains(":999");
    assertThat(
            helm(adapt + "auto", "template", "db", "-a", "security.openshift.io/v1")
                .outputOfSuccess())
        .doesNotContain(":999");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "global.imageRegistry=mirror.test | \"mirror.test/millrace:1.2.3",
        "global.imageRegistry=mirror.test,mode=voters | \"mirror.test/library/haproxy:",
        "global.imageRegistry=mirror.test,image.repository=own.test/m | \"own.test/m:1.2.3",
        "global.imagePullSecrets={b},image.pullSecrets={a} | [{\"name\":\"a\"},{\"name\":\"b\"}]",
        "global.imagePullSecrets[0].name=b | [{\"name\":\"b\"}]",
        "global.storageClass=fast | storageClassName: \"fast\"",
        "global.defaultStorageClass=- | storageClassName: \"\"",
        "global.storageClass=fast,nodes.storage.className=own | storageClassName: \"own\""
      })
  void globalValuesShouldApplyUnlessOverridden(String values, String text) throws Exception {
    assertThat(render(values)).contains(text);
  }

  @ParameterizedTest
  @CsvSource({"192Mi, 5", "256Mi, 16", "0.25Gi, 16", "400M, 33", "512Mi, 41", "2Gi, 60", "1Ti, 66"})
  void maxmemoryShouldLeaveRoomForTheJvm(String limit, int percent) throws Exception {
    assertThat(render("nodes.resources.limits.memory=" + limit))
        .contains("maxmemory " + percent + "%");
  }

  @ParameterizedTest
  @CsvSource({"1.26.0, 0", "1.27.1-eks, 3"})
  void shouldAllowEvictingUnreadyPodsOnNewerKubernetes(String version, int budgets)
      throws Exception {
    String rendered =
        helm("mode=voters", "template", "db", "--kube-version", version).outputOfSuccess();

    assertThat(all("unhealthyPodEvictionPolicy: (AlwaysAllow)", rendered)).hasSize(budgets);
  }

  @Test
  void theBackupShouldNameItsDeployment() throws Exception {
    String backup = "backup.url=s3://b/p";
    assertThat(render(backup)).contains("\"--deployment=shop/db-millrace\"");
    assertThat(render(backup + ",backup.deployment=eu/db")).contains("\"--deployment=eu/db\"");
  }

  @Test
  void theProxyShouldSleepInAPreStopHook() throws Exception {
    assertThat(render("mode=voters")).contains("preStop: {exec: {command: [sleep,");
  }

  @Test
  void podHostNamesShouldUseTheClusterDomain() throws Exception {
    assertThat(render("mode=voters,clusterDomain=example.test"))
        .contains(" db-millrace-voter-2.db-millrace-voter.shop.svc.example.test:26379\n")
        .contains(" db-millrace-node-2.db-millrace-node.shop.svc.example.test:6379\n")
        .doesNotContain("cluster.local");
  }

  @Test
  void aConfigChangeShouldRestartOnlyAffectedPods() throws Exception {
    String checksum = "checksum/config: (.*)";
    List<String> changed = new ArrayList<>(all(checksum, render("mode=voters,nodes.config=hz 20")));
    changed.removeAll(all(checksum, render("mode=voters")));

    assertThat(changed).hasSize(1);
  }

  @Test
  void theGracePeriodShouldOutlastTheShutdownTimeout() throws Exception {
    assertThat(render("nodes.config=shutdown-timeout 100"))
        .contains("terminationGracePeriodSeconds: 150\n");
  }

  @Test
  void aNodeWithVotersShouldBeReadyAsAMember() throws Exception {
    assertThat(render("mode=voters")).contains("/readyz?role=member");
  }

  @Test
  void theAlertRulesShouldMatchTheManual() throws Exception {
    assertThat(render("monitoring.rules=true"))
        .containsIgnoringWhitespaces(Files.readString(Path.of("../../docs/alerts.yml")));
  }
}
