package node

import (
	"crypto/x509"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/policy"
)

const (
	// lowDisk is the free space below which a node warns. The health history alone may grow by this much.
	lowDisk = 1 << 30
	// certificateFileWarning is how long before its expiry a certificate file causes a warning. Certificates valid for 90 days are
	// normally renewed with 30 left.
	certificateFileWarning = 14 * 24 * time.Hour
	// minReferenceTargets is how many reference targets a node needs to tell its own isolation from the failure of all other
	// regions.
	minReferenceTargets = 2
)

// localAlarms returns this node's own problems. The cluster status prefixes each with the node's label.
func (n *Node) localAlarms(now time.Time) (a policy.Amiss) {
	store := n.members.raftStore()
	if store == nil || n.members.isRemoved() {
		a.Alarm("not participating in the cluster: %s", n.members.problem())
	} else if st := store.Status(); st.Problem != "" {
		text := st.Problem
		if remedy, ok := n.members.remedy(); ok {
			text += "; " + remedy
		}
		a.Alarm("cannot follow the cluster: %s", text)
	} else if st.Unsaved {
		a.Warn("cannot save a raft snapshot, so the log keeps growing; check the disk of %s", n.cfg.DataDir)
	}
	addCrashLoop(&a, n.crashes)
	if _, _, err := n.journal.Durable(); err != nil {
		a.Alarm("the journal cannot be written, so a restart without peers would serve older data: %v", err)
	}
	if _, _, err := n.publisher.position(); err != nil {
		a.Alarm("the newest state cannot be compiled, so an older one is served: %v", err)
	}
	if err := n.dns.CanSign(); err != nil {
		a.Alarm("cannot sign answers, so validating resolvers get SERVFAIL from this node: %v", err)
	}
	addLowDisk(&a, n.cfg.DataDir)
	if n.dnsCert != nil {
		addCertificateExpiry(&a, "dns.tls", n.dnsCert.current().Leaf, now)
	}
	if n.apiCert != nil {
		addCertificateExpiry(&a, "api.tls", n.apiCert.current().Leaf, now)
	}
	local := n.publisher.localInputs()
	addWriterAlarms(&a, n.State(), local.Writers)
	addAbstention(&a, n.vantage.references.Abstaining(), len(nodeMembers(n.State(), n.id.get())) == 0)
	addUnprobedWarning(&a, n.State(), n.vantage.checks(n.State()), n.vantage.prober.Report().Opinions)
	if s := n.State(); len(nodeMembers(s, n.id.get())) > 0 {
		addMissingReferences(&a, s, n.cfg.Cluster.Advertise, n.cfg.Probing.Reference)
	}
	for _, text := range slices.Concat(n.breakGlass.warnings(), n.backups.warnings(), n.acmeWarnings()) {
		a.Warn("%s", text)
	}
	return a
}

// addLowDisk warns if the disk that holds dir is nearly full.
func addLowDisk(a *policy.Amiss, dir string) {
	if left, of := diskSpace(dir); of > 0 && left < lowDisk && left < of/5 {
		a.Warn("the disk of %s has %d of %d MiB left: free up space", dir, left>>20, of>>20)
	}
}

// addCertificateExpiry reports a TLS certificate that has expired or soon will. section is its place in the configuration.
func addCertificateExpiry(a *policy.Amiss, section string, leaf *x509.Certificate, now time.Time) {
	switch left := leaf.NotAfter.Sub(now); {
	case left < 0:
		a.Alarm("the certificate of %s expired on %s: replace it", section, leaf.NotAfter.UTC().Format(time.DateOnly))
	case left < min(certificateFileWarning, leaf.NotAfter.Sub(leaf.NotBefore)/4):
		a.Warn("the certificate of %s expires on %s: replace it", section, leaf.NotAfter.UTC().Format(time.DateOnly))
	}
}

// addMissingReferences warns if a node at the cluster address addr has too few reference targets outside the regions.
func addMissingReferences(a *policy.Amiss, s *policy.State, addr string, targets []string) {
	if !isLoopback(addr) && countExternalTargets(targets, s) < minReferenceTargets {
		a.Warn("probing.reference needs %d targets outside your regions. Without them, an isolated node assumes that the other regions are down and moves their clients to the endpoints it can reach", minReferenceTargets)
	}
}

// addUnprobedWarning warns if a check has no verdict and this node is not allowed or not able to probe it.
func addUnprobedWarning(a *policy.Amiss, s *policy.State, list *checkList, opinions []policy.Opinion) {
	for _, o := range opinions {
		at, ok := list.byKey[o.Key]
		if !ok || o.Cause != policy.CauseNotSent {
			continue
		}
		if v, _ := s.Verdicts.Get(list.checks[at].ID); v.Status == policy.Unknown {
			endpoint := strings.TrimPrefix(list.checks[at].Endpoint, "endpoint/")
			a.Warn("cannot probe %s, so its health is unknown; to see why, run: meridian get health %s", endpoint, endpoint)
			return // one example is enough
		}
	}
}

// addCrashLoop raises an alarm while work is paused because of a crash loop.
func addCrashLoop(a *policy.Amiss, crashes *crashloop.Guard) {
	if err := crashes.Err(); err != nil {
		a.Alarm("%v", err)
	}
}

// addAbstention warns that a vantage abstains because it reaches no reference target. This is an alarm if it is the only
// node.
func addAbstention(a *policy.Amiss, abstains, alone bool) {
	switch {
	case abstains && alone:
		a.Alarm("cannot reach any reference target, so it cannot tell failed endpoints from its own network failing, and keeps its answers; check its network, and list two reachable targets outside your regions in probing.reference")
	case abstains:
		a.Warn("cannot reach any reference target, so it does not vote on health: check its network")
	}
}

// countExternalTargets counts the distinct hosts among the reference targets that are neither members nor endpoints, which could
// fail together with a region.
func countExternalTargets(targets []string, s *policy.State) int {
	if len(targets) < minReferenceTargets {
		return len(targets)
	}
	own := map[string]bool{}
	for _, m := range s.Members.All {
		own[hostOf(m.Cluster)] = true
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
		if host := hostOf(strings.TrimPrefix(t, "tcp://")); !own[host] {
			own[host] = true
			count++
		}
	}
	return count
}

// hostOf returns the host of "host:port", or all of addr if it has no port.
func hostOf(addr string) string {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return host
}

// isLoopback reports whether addr has a loopback IP address, which no network failure can cut off.
func isLoopback(addr string) bool {
	ip := net.ParseIP(hostOf(addr))
	return ip != nil && ip.IsLoopback()
}
