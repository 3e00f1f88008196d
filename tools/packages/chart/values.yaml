# single: one server. voters: several nodes with synchronous replication, and voters that elect the leader.
# It cannot be changed later.
mode: single

# Names begin with RELEASE-millrace. nameOverride replaces "millrace", and fullnameOverride the whole prefix.
# They cannot be changed later.
nameOverride: ""
fullnameOverride: ""

image:
  # Required: where you have pushed the image.
  repository: ""
  # The default is the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

auth:
  # With false, every pod in the cluster can read and write all keys.
  enabled: true
  # Required: the Secret with the password of the user "default".
  existingSecret: ""
  passwordKey: password
  # A key of the same Secret with further ACL users, as "user …" lines of redis.conf.
  usersKey: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt enables TLS. A renewed certificate needs no restart.
  existingSecret: ""
  # Whether clients must present a certificate.
  clientCertificates: false

nodes:
  # The default is 1 in mode single, and 3 in mode voters.
  replicas: null
  # Further lines of redis.conf. The chart sets maxmemory to 2/3 × (memory limit − 192Mi).
  config: ""
  storage:
    # 2 × (aof-retention-size + maxmemory), as in docs/production.md. By default, the retention is at
    # most twice maxmemory, or 1 GB if that is more.
    size: 8Gi
    # The default is global.storageClass, global.defaultStorageClass, or the cluster's default.
    className: ""
  resources:
    requests: {cpu: 500m}
    limits: {memory: 2Gi}

voters:
  # 3 or 5. It cannot be changed later.
  replicas: 3
  config: ""
  storage:
    size: 1Gi
    className: ""
  resources:
    requests: {cpu: 100m}
    limits: {memory: 384Mi}

# In mode voters, HAProxy routes clients without Sentinel support to the leader.
proxy:
  enabled: true
  replicas: 2
  image: docker.io/library/haproxy:3.2
  # Client connections per proxy.
  maxConnections: 4000
  resources:
    requests: {cpu: 100m}
    limits: {memory: 256Mi}

# The address for clients: the single server, or the proxies.
service:
  type: ClusterIP
  annotations: {}

backup:
  # s3://BUCKET/PREFIX enables a continuous backup. Each release needs a prefix of its own.
  url: ""
  # The owner recorded in the backup; any other owner is rejected. The default is NAMESPACE/PREFIX, such as default/db-millrace.
  deployment: ""
  keepFor: 7d
  # Further arguments of "millrace backup".
  args: []
  resources:
    requests: {cpu: 100m, ephemeral-storage: 512Mi}
    limits: {memory: 768Mi}

restore:
  # Whether a release whose volumes are all empty starts with the data of backup.url.
  enabled: true
  # Another backup to restore from if backup.url has no backup yet. It must exist.
  url: ""
  # The point in time to restore from restore.url, such as "2026-01-31T17:31:00Z". The default is the latest.
  to: ""

# How backup and restore reach the bucket.
bucket:
  # The URL of an S3-compatible store. The default is AWS.
  endpoint: ""
  region: ""
  # A Secret whose keys become environment variables: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""
  # A Secret whose ca.crt verifies the endpoint.
  caSecret: ""
  # Further arguments of both commands, such as --instance-metadata.
  args: []

# Both need the Prometheus operator.
monitoring:
  podMonitor: false
  # The alert rules cover all releases: enable them in one.
  rules: false
  # The labels by which your Prometheus selects these two resources.
  labels: {}

# required: no two nodes, and no two voters, share a machine. preferred: they may, as in a test cluster.
antiAffinity: required
# topology.kubernetes.io/zone keeps them in different zones instead.
antiAffinityKey: kubernetes.io/hostname

clusterDomain: cluster.local
# How long the cluster's DNS may return a pod's old address. In mode voters a new pod stays unready for this long,
# so that the others can find it before a rolling update stops the next one.
dnsCacheSeconds: 30

# For all pods.
pods:
  labels: {}
  annotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # An existing ServiceAccount, such as one with a role for the bucket.
  serviceAccountName: ""
  # true omits runAsUser, runAsGroup and fsGroup, for a platform that assigns them, as OpenShift does.
  # The default follows global.compatibility.openshift.adaptSecurityContext.
  omitIds: null
  securityContext:
    runAsNonRoot: true
    runAsUser: 999
    runAsGroup: 999
    fsGroup: 999
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
