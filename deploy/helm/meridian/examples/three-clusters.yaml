# One node in each of three Kubernetes clusters. Each release also sets region and cluster.expose (docs/operate/kubernetes.md).
replicas: 1
tokenSecret: meridian-token
api: {tlsSecret: meridian-tls}
cluster:
  peers: ["us.example.net:7300", "eu.example.net:7300", "ap.example.net:7300"]
