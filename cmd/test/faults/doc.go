// Package faults checks what clients are answered while machines die, lose their disks, are partitioned or are
// upgraded. Each node runs in its own network namespace, and nothing touches the host's network.
//
// The tests need root, and nearly all are in the long tier. `make faults` runs them on a LAN and across oceans, and
// `make oceans` runs the measurements. Start with cluster_linux_test.go.
package faults
