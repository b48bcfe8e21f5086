# docs/KUBERNETES.md explains these values.

image:
  # Build docker/Dockerfile, and push it to your registry.
  repository: ottla
  # The chart's appVersion by default.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. Pod N has node.id N.
replicas: 3
# How many of them, from pod 0, are also controllers: 1, 3 or 5. By default 3, or 1 with fewer than three replicas.
# It cannot change after the installation.
controllers: null

# The output of `ottla cluster new-id`. By default it is derived from the namespace and the release's name.
clusterId: ""
# Whether empty volumes may create a cluster. By default they may from `helm install` until the cluster first runs.
# If you apply the output of `helm template`, set it to false after the first start.
allowNewCluster: null

# Broker settings (docs/CONFIG.md). They win over the chart's own. Put text, and numbers above 2^53, in quotes.
config: {}
#  num.partitions: 6
#  log.retention.hours: 72

persistence:
  # To change it later, see docs/KUBERNETES.md#grow-the-volumes.
  size: 20Gi
  # The cluster's default if empty.
  storageClass: ""

remoteStorage:
  # s3://BUCKET/PREFIX turns tiered storage on.
  location: ""
  # A Secret whose keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL,
  # KAFKA_OTTLA_BACKUP_KEY.
  secretName: ""

serviceAccount:
  # false: the pods use an existing one, which `name` names.
  create: true
  # That of the release if empty.
  name: ""
  # Such as eks.amazonaws.com/role-arn, for a role instead of access keys.
  annotations: {}

rack:
  # broker.rack is the pod's label topology.kubernetes.io/zone, which Kubernetes 1.35 copies from its node.
  fromZone: true
  # For older clusters: an image with sh and kubectl, which reads the node's label. It adds a ClusterRole to get nodes.
  kubectlImage: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt. It encrypts all listeners, and nodes log in with this certificate.
  secretName: ""
  # The subject of that certificate, such as CN=ottla-node. Required with auth.acls.
  nodePrincipal: ""

auth:
  # A Secret with one key for each user, whose value is the password. Clients then log in with SCRAM.
  usersSecretName: ""
  # Whether to enforce ACLs, and the users that need none.
  acls: false
  superUsers: [admin]

schemaRegistry:
  # Serves the schema registry on port 8081 of the bootstrap Service, with the TLS and the users above.
  enabled: false

external:
  # Creates one Service for each pod, and a listener for clients outside Kubernetes.
  enabled: false
  # NodePort or LoadBalancer.
  type: NodePort
  # The name or address that clients use, for each pod in order. With NodePort, the default is its node's address.
  hosts: []
  # NodePort: pod N gets this port plus N.
  firstNodePort: 31090
  # LoadBalancer: the port of every Service, and who may connect.
  port: 9094
  loadBalancerSourceRanges: []
  # For every Service; `{host}` is replaced with its entry in `hosts`.
  annotations: {}

# For the procedures in docs/KUBERNETES.md#lost-volumes. A change restarts no pod.
recovery:
  lostDirectories: []
  votesWithoutLog: false
  # Whether a pod with an empty volume restores it from remoteStorage. Only for the loss of all volumes.
  restore: false
  # Further options of `ottla restore`, such as "--at 2026-03-02T09:40:00Z --reattach".
  restoreOptions: ""
  # Whether each controller runs `ottla quorum recover` before it starts. Only after the loss of the quorum.
  quorum: false

# Whether `helm upgrade` may restart pods while another one is not ready. That can interrupt the cluster.
restartWhileDegraded: false
# What `helm upgrade` may turn off or reset: tls, users, acls, remoteStorage, external, schemaRegistry, retention, or
# size for a lower persistence.size.
turnOff: []

podDisruptionBudget:
  enabled: true

serviceMonitor:
  # Needs the Prometheus Operator.
  enabled: false
  interval: 30s
  labels: {}
  # Installs recording rules with the names of Kafka's metrics. They cover every Ottla node that Prometheus scrapes, so one
  # release is enough.
  kafkaNames: false

# A node sizes its threads and buffers by its limits. The memory request is the limit, unless you set one.
resources:
  requests: {cpu: 250m}
  limits: {memory: 2Gi}

clusterDomain: cluster.local
# How long the cluster's DNS may go on serving a pod's old address, and how long clients cache it after that, as Java does.
# A replaced pod leads partitions and is ready only after both.
dnsCacheSeconds: 30
clientDnsCacheSeconds: 30
# For the node's shutdown. The chart adds the time for which a pod may wait for the others before that.
terminationGracePeriodSeconds: 60
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
# By default, pods spread over zones and machines where they can.
topologySpreadConstraints: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
