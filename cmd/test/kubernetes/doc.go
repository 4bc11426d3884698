// Package kubernetes tests ExternalDNS and the Helm chart against real Kubernetes API servers, each on its own etcd.
// There are no controllers and no kubelets, so no pod runs.
//
// `make kubernetes` runs the tests, which are in the long tier. Start with externaldns_test.go.
package kubernetes
