# There is no public image. Build one with `make packages` and push it to your registry (docs/operate/install.md#containers).
# The .invalid default keeps Kubernetes from pulling somebody else's image.
image:
  repository: registry.invalid/meridian
  tag: dev
  pullPolicy: IfNotPresent
  pullSecrets: [] # such as [{name: registry}]

# Every pod is a voter, unless edge is set. Run three or five voters in total. Read docs/operate/kubernetes.md before you scale down.
replicas: 3
# The pods join an existing cluster as edges, which serve DNS but have no vote (docs/operate/edges.md).
# This needs cluster.peers, cluster.expose and tokenSecret. It does not convert pods that have already joined.
edge: false
# The Meridian region that these pods probe from.
region: ""
logLevel: info
# Further node.yaml settings (docs/reference/node.md), such as {logFormat: json, probing: {allow: [10.0.0.0/8]}}.
config: {}

# A Secret whose key "token" is the first admin token, which pods also join with. If unset, the chart generates one.
# For edges, a token with the role node is enough.
# Set it when you render without access to the cluster, as Argo CD does, or the token changes with every render.
tokenSecret: ""

dns:
  # The Service always listens on 53. With another port here, the container is named meridian-PORT.
  containerPort: 5353
  service:
    type: LoadBalancer
    annotations: {}
    loadBalancerIP: ""
    loadBalancerClass: ""
    ipFamilyPolicy: ""

# Choose HTTPS, with tlsSecret or config.acme, or plain HTTP, with insecure. The chart does not render until you have.
api:
  port: 8080
  # A kubernetes.io/tls Secret that is valid for NAME-api.NAMESPACE.svc. The ServiceMonitor needs its CA in ca.crt.
  tlsSecret: ""
  # Allows plain HTTP if there is no certificate. Tokens then cross the pod network in cleartext, unless a mesh encrypts it.
  insecure: false

cluster:
  port: 7300
  domain: cluster.local
  # To span Kubernetes clusters: HOST:PORT of every node, in the same order everywhere. The first creates the cluster.
  # For edges: only the voters, through which they join.
  peers: []
  # This release's nodes, one per replica. Each gets its own Service.
  # Keys: address (one of peers, except for edges), and optionally type, annotations, loadBalancerIP, loadBalancerClass, ipFamilyPolicy.
  expose: []

storage:
  size: 10Gi
  className: ""

# DoNotSchedule guarantees that pods are spread over zones and machines, but needs zone labels on the machines.
spread: ScheduleAnyway

networkPolicy:
  enabled: true
  # Namespaces that may reach the API besides the release's own, such as those of your ingress and ExternalDNS.
  apiNamespaces: []

serviceMonitor:
  enabled: false
  # A Secret whose key "token" is a viewer token. Defaults to NAME-metrics.
  tokenSecret: ""
  # Where Prometheus runs. The NetworkPolicy lets it in.
  prometheusNamespace: monitoring
  interval: 15s
  labels: {}

# The name of a stopped pod, to run `meridian recover` on its volume. Follow docs/operate/kubernetes.md.
recover: ""

resources:
  requests: {cpu: 100m, memory: 256Mi}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
# For geolocation databases, backups and other files that config refers to.
extraVolumes: []
extraVolumeMounts: []
