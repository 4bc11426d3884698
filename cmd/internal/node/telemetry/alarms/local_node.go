package alarms

import (
	"crypto/x509"
	"net"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

const (
	// lowDisk is the free space below which a node warns. The health history alone may grow by this much.
	lowDisk = 1 << 30
	// certificateFileWarning is how long before its expiry a certificate file causes a warning. Certificates valid for
	// 90 days are normally renewed with 30 left.
	certificateFileWarning = 14 * 24 * time.Hour
	// minReferenceTargets is how many reference targets a node needs to tell its own isolation from the failure of all
	// other regions.
	minReferenceTargets = 2
	// With nodes in enoughRegions, those that survive the loss of one region still reach a peer in another.
	enoughRegions = 3
)

// AddLowDisk warns if the disk that holds dir is nearly full.
func AddLowDisk(a *policy.Alarms, dir string) {
	if left, of := host.DiskSpace(dir); of > 0 && left < lowDisk && left < of/5 {
		alarm.DiskLow.Raise(a, "the disk of %s has %d of %d MiB left: free up space", dir, left>>20, of>>20)
	}
}

// AddSlowDisk warns that each write to the disk that holds dir takes some time, unless that is 0.
func AddSlowDisk(a *policy.Alarms, dir string, write time.Duration) {
	if write > 0 {
		alarm.DiskSlow.Raise(a, "the disk of %s is slow: each write takes %v or more, which delays automatic failovers and changes; give it a faster disk, or move other work off this one", dir, write.Truncate(100*time.Millisecond))
	}
}

// AddCertificateExpiry reports a TLS certificate that has expired or soon will. section is its place in the
// configuration.
func AddCertificateExpiry(a *policy.Alarms, section string, leaf *x509.Certificate, now time.Time) {
	switch {
	case now.After(leaf.NotAfter):
		alarm.ListenerCertificate.Raise(a, "the certificate of %s expired on %s: replace it", section, leaf.NotAfter.UTC().Format(time.DateOnly))
	case assess.RenewalOverdue(leaf.NotBefore, leaf.NotAfter, now, certificateFileWarning):
		alarm.ListenerCertificate.Mild().Raise(a, "the certificate of %s expires on %s: replace it", section, leaf.NotAfter.UTC().Format(time.DateOnly))
	}
}

// AddMissingReferences warns if a node at the cluster address addr has too few reference targets outside the regions.
// With nodes in enough regions, that is only a note.
func AddMissingReferences(a *policy.Alarms, s *policy.State, addr string, targets []string) {
	if isLoopback(addr) || countExternalTargets(targets, s) >= minReferenceTargets {
		return
	}

	regions := map[string]bool{}
	for _, m := range s.Members.All {
		if !m.Agent && !m.Edge && m.Region != "" {
			regions[m.Region] = true
		}
	}

	switch {
	case host.UnderChart() && len(regions) <= 1: // as the chart installs it, which cannot know any targets
		alarm.ReferencesMissing.Mild().Raise(a, "if this region is cut off, its nodes may take the servers in other regions for dead; to prevent that, list %d targets outside your regions in %s", minReferenceTargets, host.Setting("probing.reference"))
	case len(regions) >= enoughRegions && len(targets) == 0:
		alarm.ReferencesMissing.Mild().Raise(a, "probing.reference is empty, so a node that is cut off together with its region would take the other regions for dead, and send all who still reach it to its own; to prevent that, list %d targets outside your regions", minReferenceTargets)
	case len(regions) >= enoughRegions:
		alarm.ReferencesMissing.Mild().Raise(a, "probing.reference has fewer than %d targets outside your regions, so a node that reaches no other region may not know whether it is cut off or they are dead", minReferenceTargets)
	default:
		alarm.ReferencesMissing.Raise(a, "probing.reference needs %d targets outside your regions, which a node contacts to test its own network. Without them, a node that is cut off may wrongly decide that the other regions are down, and send their clients elsewhere", minReferenceTargets)
	}
}

// AddCrashLoop raises an alarm while work is paused because of a crash loop.
func AddCrashLoop(a *policy.Alarms, crashes *crashloop.Guard) {
	if err := crashes.Err(); err != nil {
		alarm.CrashLoop.Raise(a, "%v", err)
	}
}

// AddAbstention warns that a vantage abstains because it reaches no reference target. This is an alarm if it is the
// only node.
func AddAbstention(a *policy.Alarms, abstains, onlyNode bool) {
	switch {
	case abstains && onlyNode:
		alarm.Abstaining.Raise(a, "this node cannot reach any reference target (an address that it contacts to test its own network), so it ignores failed probes and does not fail over; check its network, and list two reachable targets outside your regions in probing.reference")
	case abstains:
		alarm.Abstaining.Mild().Raise(a, "this node or agent cannot reach any reference target, so it distrusts its own probes and does not vote on health: check its network. The targets are the addresses in probing.reference, and the nodes and servers in other regions")
	}
}

// countExternalTargets counts the distinct hosts among the reference targets that are neither members nor endpoints,
// which could fail together with a region.
func countExternalTargets(targets []string, s *policy.State) int {
	if len(targets) < minReferenceTargets {
		return len(targets)
	}

	own := map[string]bool{}
	for _, m := range s.Members.All {
		own[HostOf(m.Cluster)] = true
	}

	for _, o := range s.Pools.All {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			own[e.Hostname.String()] = true
			for _, addr := range e.Addrs() {
				own[addr.String()] = true
			}
		}
	}

	count := 0
	for _, t := range targets {
		if host := HostOf(strings.TrimPrefix(t, "tcp://")); !own[host] {
			own[host] = true
			count++
		}
	}
	return count
}

// HostOf returns the host of "host:port", or all of addr if it has no port.
func HostOf(addr string) string {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return host
}

// isLoopback reports whether addr has a loopback IP address, which no network failure can cut off.
func isLoopback(addr string) bool {
	ip := net.ParseIP(HostOf(addr))
	return ip != nil && ip.IsLoopback()
}
