# An edge of the cluster in three-clusters.yaml. Each release also sets region and cluster.expose (docs/operate/edges.md).
# Nodes are named after their pods, so give each release a name of its own.
edge: true
replicas: 1
tokenSecret: meridian-token
api: {tlsSecret: meridian-tls}
cluster:
  peers: ["us.example.net:7300", "eu.example.net:7300", "ap.example.net:7300"]
