apiVersion: v2
name: meridian
description: Self-hosted global traffic manager with authoritative DNS, health checks and a web UI
type: application
version: 0.1.0
# 1.26 is the first to allow UDP and TCP on one load balancer. The -0 admits versions such as 1.30.2-eks-1.
kubeVersion: ">=1.26.0-0"
keywords: [dns, gslb, failover]
