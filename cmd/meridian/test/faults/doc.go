// Package faults checks what clients are answered while machines die, lose their disks, are partitioned or are
// upgraded. Each node runs in its own network namespace, and nothing touches the host's network.
//
// All but one short test are skipped unless MERIDIAN_FAULTS is set, as by `make faults`, which needs root. The anycast
// recipe runs under `make anycast` instead, and the measurements across oceans under `make oceans`.
// Start with cluster_linux_test.go.
package faults
