# One node for a trial, with plain HTTP, on a cluster without load balancers.
replicas: 1
api: {insecure: true}
dns:
  service: {type: NodePort}
storage: {size: 1Gi}
