# docs/operate/containers.md in Causeway's repository explains the chart.

image:
  repository: causeway
  tag: ""  # empty: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# What all names begin with. Empty: the release's name, with "-causeway" unless it has that word.
fullnameOverride: ""
clusterDomain: cluster.local
# Where pods listen. Use "[::]" where they have IPv6 addresses.
bindAddress: 0.0.0.0

# The nodes that hold the data.
core:
  replicas: 3
  # So many of them create the cluster, and the others join it. Never change it after the installation.
  founders: 3
  # How many sets it begins with. Leave it as it is afterwards: `causeway cluster grow --sets N` makes more.
  sets: 3
  storage:
    size: 20Gi
    className: ""  # empty: the default class
  resources:
    requests: {cpu: 500m, memory: 1Gi}
  nodeSelector: {}
  tolerations: []
  affinity: {}  # empty: they prefer different machines
  topologySpreadConstraints: []  # empty: they prefer an even spread over the zones
  priorityClassName: ""

# The nodes that hold the connections of clients, and no data.
gateway:
  enabled: true  # false: the core nodes serve the clients
  replicas: 2
  # A gateway that was killed is removed from the cluster after so many seconds.
  leaveAfterSeconds: 60
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 10
    cpuPercent: 60
  resources:
    requests: {cpu: 250m, memory: 256Mi}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""

# Each has a `port` and any keys of a listener in docs/reference/configuration.md. Its name is that of the service's port.
# The chart adds `bind`, and for TLS and DTLS the certificate. Set one to null to remove it.
# For a port below 1024, the service has that port, and the pods listen 10000 higher.
listeners:
  mqtts:
    port: 8883
    type: tls
    auth: [password]

# The service of the listeners.
service:
  type: ClusterIP
  annotations: {}
  externalTrafficPolicy: ""  # Local keeps the addresses of clients
  sessionAffinity: ""  # ClientIP keeps a silent device of CoAP on its pod
  loadBalancerSourceRanges: []

# The link to another campus.
campus:
  name: ""  # empty: there is no other campus
  peers: []  # HOST:PORT of the other campus's service
  # A secret with tls.crt, tls.key and ca.crt for the link. Empty: FULLNAME-campus.
  secret: ""
  # The service on port 7100, by which the other campus reaches this one.
  service:
    type: ClusterIP
    annotations: {}
    loadBalancerSourceRanges: []

tls:
  # A secret with tls.crt, tls.key and ca.crt for the links between nodes and for the API. Empty: FULLNAME-nodes.
  nodesSecret: ""
  # A secret with tls.crt and tls.key for the listeners. Empty: FULLNAME-mqtt.
  mqttSecret: ""
  certManager:
    # cert-manager makes and renews both secrets, with a CA that is only this release's.
    enabled: false
    # The names by which devices reach the hub.
    dnsNames: []
    # Another issuer for the listeners' certificate, as in {name: letsencrypt, kind: ClusterIssuer}.
    issuerRef: {}

# Rule files by their names, as text or as YAML. A change needs no restart.
rules: {}
# A ConfigMap of yours with the rule files, in the place of `rules`.
rulesConfigMap: ""

# Any keys of docs/reference/configuration.md, which are merged over the chart's own. A change restarts the pods one by one.
config: {}

metrics:
  # Adds the headless Service NAME-metrics, through which Prometheus finds every core pod and every gateway.
  enabled: false
  # Adds that Service, and a ServiceMonitor for the Prometheus Operator.
  serviceMonitor:
    enabled: false
    # A secret whose key `token` has the result of `causeway token create read-only`.
    tokenSecret: ""
    # The labels by which your Prometheus selects its monitors.
    labels: {}

disruptionBudget:
  enabled: true

# So long a pod goes on serving after it was taken out of its services.
stopDelaySeconds: 5
# After that it has so long to hand over what it leads, and to send its clients away at a rate. 0: all at once.
stopWithinSeconds: 60
podAnnotations: {}
podLabels: {}
# Set runAsUser, runAsGroup and fsGroup to null where the platform chooses them.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
