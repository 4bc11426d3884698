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
	// fileSoon is how long before its expiry a certificate file causes a warning. Certificates valid for 90 days are
	// normally renewed with 30 left.
	fileSoon = 14 * 24 * time.Hour
	// references is how many reference targets a node needs to tell its own isolation from the failure of all other
	// regions.
	references = 2
)

// ailments returns this node's own problems. The cluster status prefixes each with the node's label.
func (n *Node) ailments(now time.Time) (a policy.Amiss) {
	store := n.members.raft()
	if store == nil || n.members.expelled() {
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
	crashAlarm(&a, n.crashes)
	if _, _, err := n.journal.Durable(); err != nil {
		a.Alarm("the journal cannot be written, so a restart without peers would serve older data: %v", err)
	}
	if _, _, err := n.publisher.position(); err != nil {
		a.Alarm("the newest state cannot be compiled, so an older one is served: %v", err)
	}
	if err := n.dns.CanSign(); err != nil {
		a.Alarm("cannot sign answers, so validating resolvers get SERVFAIL from this node: %v", err)
	}
	diskAlarm(&a, n.cfg.DataDir)
	if n.dnsCert != nil {
		certificateAlarm(&a, "dns.tls", n.dnsCert.current().Leaf, now)
	}
	if n.apiCert != nil {
		certificateAlarm(&a, "api.tls", n.apiCert.current().Leaf, now)
	}
	local := n.publisher.localInputs()
	writersAmiss(&a, n.State(), local.Writers)
	blindness(&a, n.vantage.references.Abstaining(), len(nodesOf(n.State(), n.id.get())) == 0)
	forbidden(&a, n.State(), n.vantage.checks(n.State()), n.vantage.prober.Report().Opinions)
	if s := n.State(); len(nodesOf(s, n.id.get())) > 0 {
		referenceAlarm(&a, s, n.cfg.Cluster.Advertise, n.cfg.Probing.Reference)
	}
	for _, text := range slices.Concat(n.glass.warnings(), n.backups.warnings(), n.acmeWarnings()) {
		a.Warn("%s", text)
	}
	return a
}

// diskAlarm warns if the disk that holds dir is nearly full.
func diskAlarm(a *policy.Amiss, dir string) {
	if left, of := diskSpace(dir); of > 0 && left < lowDisk && left < of/5 {
		a.Warn("the disk of %s has %d of %d MiB left: free up space", dir, left>>20, of>>20)
	}
}

// certificateAlarm reports a TLS certificate that has expired or soon will. section is its place in the configuration.
func certificateAlarm(a *policy.Amiss, section string, leaf *x509.Certificate, now time.Time) {
	switch left := leaf.NotAfter.Sub(now); {
	case left < 0:
		a.Alarm("the certificate of %s expired on %s: replace it", section, leaf.NotAfter.UTC().Format(time.DateOnly))
	case left < min(fileSoon, leaf.NotAfter.Sub(leaf.NotBefore)/4):
		a.Warn("the certificate of %s expires on %s: replace it", section, leaf.NotAfter.UTC().Format(time.DateOnly))
	}
}

// referenceAlarm warns if a node at the cluster address addr has too few reference targets outside the regions.
func referenceAlarm(a *policy.Amiss, s *policy.State, addr string, targets []string) {
	if !loopback(addr) && outside(targets, s) < references {
		a.Warn("probing.reference needs %d targets outside your regions. Without them, an isolated node assumes that the other regions are down and moves their clients to the endpoints it can reach", references)
	}
}

// forbidden warns if a check has no verdict and this node is not allowed or not able to probe it.
func forbidden(a *policy.Amiss, s *policy.State, list *checkList, opinions []policy.Opinion) {
	for _, o := range opinions {
		at, ok := list.index[o.Key]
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

// crashAlarm raises an alarm while work is paused because of a crash loop.
func crashAlarm(a *policy.Amiss, crashes *crashloop.Guard) {
	if err := crashes.Err(); err != nil {
		a.Alarm("%v", err)
	}
}

// blindness warns that a vantage abstains because it reaches no reference target. This is an alarm if it is the only
// node.
func blindness(a *policy.Amiss, abstains, alone bool) {
	switch {
	case abstains && alone:
		a.Alarm("cannot reach any reference target, so it cannot tell failed endpoints from its own network failing, and keeps its answers; check its network, and list two reachable targets outside your regions in probing.reference")
	case abstains:
		a.Warn("cannot reach any reference target, so it does not vote on health: check its network")
	}
}

// outside counts the distinct hosts among the reference targets that are neither members nor endpoints, which could
// fail together with a region.
func outside(targets []string, s *policy.State) int {
	if len(targets) < references {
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

// loopback reports whether addr has a loopback IP address, which no network failure can cut off.
func loopback(addr string) bool {
	ip := net.ParseIP(hostOf(addr))
	return ip != nil && ip.IsLoopback()
}
