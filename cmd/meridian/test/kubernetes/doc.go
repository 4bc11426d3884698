// Package kubernetes tests ExternalDNS and the Helm chart against real Kubernetes API servers, each on its own etcd.
// There are no controllers and no kubelets, so no pod runs.
//
// Only `make kubernetes` runs these tests, because ExternalDNS is slow to build. Start with externaldns_test.go.
package kubernetes
