// Package packaging tests what operators install: the Helm chart, whose pods it runs as local processes, and the deb
// and rpm packages and container image. It needs neither Kubernetes nor a container engine.
//
// The packages and image are tested in the long tier, as by `make packages-test`. Start with chart_linux_test.go.
package packaging
