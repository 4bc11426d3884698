package dnssec

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// withCombinedKeys returns the providers, each with one combined key, as Meridian and BIND have by default.
func withCombinedKeys() []provider {
	bind, knot := providers[0], providers[1]
	bind.keygen = "true" // BIND generates the key, with the .state file that it needs
	bind.config = strings.Replace(bind.config, "ksk lifetime unlimited algorithm ALG; zsk lifetime", "csk lifetime", 1)
	knot.keygen = "keymgr -c DIR/conf example.com generate algorithm=ALG ksk=yes zsk=yes; cp DIR/keys/keys/* old-keys"
	return []provider{bind, knot}
}

// awaitWWW waits until every validator has an acceptable address for www.
func (m *migration) awaitWWW(acceptable func(string) bool) {
	m.T.Helper()
	for _, v := range m.validators {
		m.awaitAddress(v.host, "www.example.com.", acceptable)
	}
}

// TestE2ELabRoundTrip follows the migration page from a signed zone with a live www, to a steered www at Meridian, and
// back out. Throughout, the validators must get secure and correct answers.
func TestE2ELabRoundTrip(t *testing.T) {
	forEachOf(t, withCombinedKeys(), [2]string{"ecdsap256sha256", "ecdsap256sha256"}, func(m *migration) {
		m.nsTTL = 10 * labTTL // as in life, far above the zone's TTLs
		m.publishParent(labParents...)
		if m.program == "named" {
			m.sh("cp %s/K* old-keys", m.home)
		}
		m.runSection("Copy the zone")
		m.runSection("Move in with the keys")
		m.delegate(labNodes...)
		m.stopProvider()
		m.awaitWWW(func(addr string) bool { return addr == movedWWW })

		first, second := m.sites[0], m.sites[1]
		harness.WriteFile(m.T, m.path("www.yaml"), fmt.Sprintf(steeredWWW, first.Host, second.Host))
		m.runSection("Steer a name")
		m.awaitWWW(func(addr string) bool { return addr == first.Host })
		first.SetUnhealthy(true)
		m.awaitWWW(func(addr string) bool { return addr == second.Host })

		m.install()
		m.runSection("Turn services into records")
		m.runSection("Export the zone and its keys")
		m.runSection("Load them")
		m.startProvider()
		m.runSection("Change the delegation")
		m.setNS(labProvider)
		m.runSection("Delete the zone") // at once: only Meridian's refusal protects resolvers that hold the delegation
		m.awaitWWW(func(addr string) bool { return addr == second.Host })
	})
}

const steeredWWW = `monitors: [{name: web, http: {port: 80, path: /healthz}, interval: 1s, timeout: 1s, fall: 3, rise: 1}]
pools:
  - {name: first, monitor: web, endpoints: [{name: a, address: %s}]}
  - {name: second, monitor: web, endpoints: [{name: a, address: %s}]}
services: [{name: www.example.com, ttl: 3, steer: {failover: [{pool: first}, {pool: second}]}}]
`

// TestE2ELabRollBeforeDelegation rolls the keys of a zone that has moved in while its old provider is still delegated.
func TestE2ELabRollBeforeDelegation(t *testing.T) {
	forEachProvider(t, [2]string{"rsasha256", "ecdsap256sha256"}, func(m *migration) {
		m.runSection("Copy the zone")
		m.runSection("Move in with the keys")
		before := m.signingStatusOf(movedZone).DS
		m.sh("meridian zone key roll example.com --algorithm 13")
		m.awaitWaiting(movedZone, strings.TrimSuffix(labServerName(labProvider), ".")+" does not")
		m.outlastCaches()

		if s := m.signingStatusOf(movedZone); !slices.Equal(s.DS, before) {
			m.T.Fatalf("the DS record changes while the old provider is delegated: %+v", s)
		}

		m.setNS(labNodes...)
		m.driveToState([]string{movedZone}, "secure", nil)
	})
}

// TestE2ELabSignBeforeDelegation signs a zone whose parent still delegates to an unsigned provider, and then to a dead
// server.
func TestE2ELabSignBeforeDelegation(t *testing.T) {
	tier.Long(t, "waits for minutes until resolvers have forgotten old keys")
	l := newLab(t)
	const records = "www A " + movedWWW + "\n"
	l.startNSD(labProvider, harness.ZoneText{Name: movedZone, Text: labApex(movedZone, 1, labTTL, labProvider) + records})
	l.servers[movedZone] = []string{labProvider}
	l.publishParent(labParents...)
	w := l.watchValidators([]string{movedZone}, []labQuestion{{"www", dns.TypeA, labData}})
	harness.WriteFile(t, l.path("zone"), labApex(movedZone, 1, labTTL, labNodes...)+records)
	l.sh("meridian zone import zone && meridian zone sign example.com" + labSignFlags)
	l.awaitWaiting(movedZone, "ns5.nic.com answers unsigned")
	w.outlastCaches()
	l.assertFails("meridian zone ds example.com", "ns5.nic.com answers unsigned")
	w.stop() // resolvers may give up on a dead server

	l.servers[movedZone] = append([]string{labChildren}, labNodes...)
	l.publishParent(labParents...)
	l.awaitWaiting(movedZone, "ns4.nic.com cannot be checked")
	l.assertFails("meridian zone ds example.com", "ns4.nic.com cannot be checked")
	l.sh("meridian zone override-wait example.com --yes")
	l.driveToState([]string{movedZone}, "secure", nil)
}
