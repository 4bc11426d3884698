package dnssec

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// TestLab signs zones while validators watch. It ends with a wrong DS, to show that they would notice a fault.
func TestLab(t *testing.T) {
	tier.Gate(t)
	l := newLab(t)
	l.hostZones()
	a := l.watchValidators(labZones, labQuestions)
	l.assertFails("meridian zone export --signed nsec.com", "not signed")
	l.assertFails("meridian zone check --dnssec nsec.com"+labCheckFlags, "is insecure")
	l.sh("meridian zone sign nsec3.com" + labSignFlags) // the default
	l.sh("meridian zone sign nsec.com --denial nsec" + labSignFlags)
	l.sh("meridian zone sign compact.com --denial compact" + labSignFlags)
	l.runForEachZone("zone status ZONE | grep -q 'Denial is DENIAL[.]'")
	l.driveToState(labZones, "secure", nil)
	a.outlastCaches()
	a.secure.Store(true)
	a.awaitRounds(0)
	a.stop()
	l.runForEachZone("zone check --dnssec ZONE --server " + strings.Join(labNodes, ",") + labCheckFlags)
	l.runForEachZone("zone export --signed ZONE > signed && ldns-verify-zone signed && grep -q '^www.*RRSIG.A ' signed")
	l.runForEachZone("explain www.ZONE | grep -q 'state  *secure'")

	_, l.ds["nsec.com"] = l.ldnsKey("nsec.com")
	l.publishParent(labParents...)
	for _, v := range l.validators {
		l.awaitAddress(v.host, "mail.nsec.com.", func(addr string) bool { return addr == "" })
	}
	l.assertFails("meridian zone check --dnssec nsec.com"+labCheckFlags, "matches none of its keys")
	l.assertWaitsForDelegation("nsec.com")
}

const labValidity = 20 * time.Second

// TestE2ELabLifeCycle takes zones through every rollover and back to unsigned, and kills the leader in each step.
func TestE2ELabLifeCycle(t *testing.T) {
	tier.Long(t, "waits for minutes until resolvers have forgotten old keys")
	l := newLab(t)
	l.hostZones()
	a := l.watchValidators(labZones, labQuestions)
	l.runForEachZone(fmt.Sprint("zone sign ZONE --denial DENIAL --validity ", labValidity, labSignFlags))
	l.assertFails("meridian zone ds compact.com", "too early")
	l.driveToState(labZones, "secure", l.restartLeader)
	a.outlastCaches()
	a.secure.Store(true)
	l.assertFails("meridian zone key add-foreign nsec.com $(ldns-keygen -a ED25519 nsec.com).key", "algorithm")

	a.rollWithLaggingParent()
	for _, command := range []string{
		"zone key roll ZONE --algorithm 15",
		"zone sign ZONE --keys split",
		"zone key roll ZONE --zsk",
		"zone key roll ZONE --ksk",
		"zone key roll ZONE --ksk --emergency",
		"zone key roll ZONE --algorithm 8",
	} {
		before := l.signingStatusOf("nsec.com").Keys
		l.runForEachZone(command)
		l.driveToState([]string{"compact.com"}, "rolling", nil)
		l.assertFails("meridian zone key roll compact.com", "cannot start a rollover")
		l.driveToState(labZones, "secure", l.restartLeader)
		if slices.Equal(before, l.signingStatusOf("nsec.com").Keys) {
			t.Errorf("%s left the keys as they were", command)
		}
	}

	a.secure.Store(false)
	l.runForEachZone("zone unsign ZONE --yes")
	l.driveToState(labZones, "unsigned", l.restartLeader)
	a.outlastCaches()
}

// TestE2ELabStolenKey replaces both combined keys of a running rollover while validators watch.
func TestE2ELabStolenKey(t *testing.T) {
	tier.Long(t, "waits for minutes until resolvers have forgotten old keys")
	l := newLab(t)
	l.hostZones()
	a := l.watchValidators(labZones, labQuestions)
	l.runForEachZone("zone sign ZONE --denial DENIAL" + labSignFlags)
	l.driveToState(labZones, "secure", nil)
	a.outlastCaches()
	a.secure.Store(true)

	l.runForEachZone("zone key roll ZONE")
	stolen := l.signingStatusOf("nsec.com").Keys
	l.runForEachZone("zone key roll ZONE --emergency")
	l.driveToState(labZones, "secure", nil)
	a.outlastCaches()

	if keys := l.signingStatusOf("nsec.com").Keys; len(keys) != 1 || slices.Contains(stolen, keys[0]) {
		t.Errorf("keys = %+v, want one that is not among %+v", keys, stolen)
	}
}

// rollWithLaggingParent rolls a combined key, which must stay for as long as one server of the parent has its DS.
func (w *validatorWatch) rollWithLaggingParent() {
	w.runForEachZone("zone key roll ZONE")
	harness.Eventually(w.T, labTimeout, "the new DS is given out", func() error {
		if s := w.signingStatusOf("nsec.com"); s.Step != "switch-ds" {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})

	w.ds["nsec.com"] = w.sh("meridian zone ds nsec.com 2>/dev/null")
	w.publishParent(labParents[0])
	w.awaitRounds(labValidity)
	if s := w.signingStatusOf("nsec.com"); s.Step != "switch-ds" {
		w.T.Errorf("the rollover did not wait for the parent's second server: %+v", s)
	}

	w.publishParent(labParents...)
	w.driveToState(labZones, "secure", w.restartLeader)
}

// restartLeader kills the leader, waits for a new one, and restarts the killed node.
func (l *lab) restartLeader() {
	i := l.Leader()
	l.Nodes[i].Kill()
	l.Leader()
	l.Start(i)
	l.awaitSerial(labNodes[i], "nsec.com", 0)
}

// TestE2ELabOutages fails and drains regions, changes the denial, and leaves one restarted node to renew signatures alone.
func TestE2ELabOutages(t *testing.T) {
	tier.Long(t, "waits for minutes until resolvers have forgotten old keys")
	l := newLab(t)
	l.hostZones()
	a := l.watchValidators(labZones, labQuestions)
	l.runForEachZone(fmt.Sprint("zone sign ZONE --denial DENIAL --validity ", labValidity, labSignFlags))
	l.driveToState(labZones, "secure", nil)
	a.outlastCaches()
	a.secure.Store(true)

	awaitEast := func(want bool) {
		for _, node := range labNodes {
			l.awaitAddress(node, "cdn.nsec.com.", func(addr string) bool { return (addr == l.sites[0].Host) == want })
		}
		a.awaitRounds(labTTL * time.Second)
	}
	awaitEast(true)
	for _, unhealthy := range []bool{true, false} {
		l.sites[0].SetUnhealthy(unhealthy)
		awaitEast(!unhealthy)
	}
	l.sh("meridian drain region/us-east --reason lab --no-wait --for 1h")
	awaitEast(false)
	l.sh("meridian undrain region/us-east")
	awaitEast(true)
	for _, denial := range []string{"nsec3", "compact", "nsec", "DENIAL"} {
		l.runForEachZone("zone sign ZONE --denial " + denial)
		a.awaitRounds(labTTL * time.Second)
	}

	a.stop() // no query can succeed while all nodes are down
	for _, p := range l.Nodes {
		p.Kill()
	}
	// The node takes all three addresses, as with anycast: Knot Resolver can give up when most nameservers are dead.
	l.sh(`sed -i 's/^dns:.*/dns: {listen: ["%s:53"]}/' %s`, strings.Join(labNodes, `:53", "`), l.Nodes[0].ConfigFile)
	l.Start(0)
	l.awaitSerial(labNodes[0], "nsec.com", 0)
	a = l.watchValidators(labZones, labQuestions)
	a.secure.Store(true)
	a.awaitRounds(3 * labValidity)
}

// TestE2ELabCheckers runs the checking tools of registries and operators on each kind of denial.
func TestE2ELabCheckers(t *testing.T) {
	tier.Long(t, "waits for minutes until resolvers have forgotten old keys")
	peertest.Program(t, "dnsviz")
	peertest.Program(t, "zonemaster-cli")
	l := newLab(t)
	l.hostZones()
	l.runForEachZone("zone sign ZONE --denial DENIAL" + labSignFlags)
	l.driveToState(labZones, "secure", nil)
	a := l.watchValidators(labZones, labQuestions)
	a.outlastCaches()
	a.stop()
	l.runForEachZone("zone export --signed ZONE > signed && meridian zone ds ZONE > ds && ldns-verify-zone -k ds signed && dnssec-verify -z -o ZONE signed")

	for _, zone := range labZones {
		l.checkWithDelv(zone)
		l.checkWithDNSViz(zone)
		l.checkWithZonemaster(zone)
	}
}

// checkWithDelv checks that delv validates the answer to every lab question.
func (l *lab) checkWithDelv(zone string) {
	for _, q := range labQuestions {
		want := "fully validated"
		if q.want == labUnsigned {
			want = "unsigned answer"
		}
		out := l.sh("delv -4 -a root.conf @%s -q %s -t %s", labResolver, q.nameIn(zone), dns.Type(q.typ))
		if !strings.Contains(out, want) || (strings.Contains(out, "failed") && !strings.Contains(out, "failed: ncache")) {
			l.T.Errorf("delv, %v in %s:\n%s", q, zone, out)
		}
	}
}

// checkWithDNSViz checks that DNSViz finds the zone secure and without errors.
func (l *lab) checkWithDNSViz(zone string) {
	names := map[string]string{}
	for _, q := range labQuestions {
		names[q.name] = q.nameIn(zone)
	}

	l.sh("dnsviz probe -4 -A -a . -x .:%s=%s -o probe %s", labServerName(labRoot), labRoot, strings.Join(slices.Sorted(maps.Values(names)), " "))
	if out := l.sh("dnsviz print -t root.key -r probe"); !strings.Contains(out, "\n"+zone+" [.") || strings.Contains(out, "[!") {
		l.T.Errorf("dnsviz does not find %s secure:\n%s", zone, out)
	}
	if out := l.sh("dnsviz grok -c -l error -r probe"); out != "" {
		l.T.Errorf("dnsviz, %s:\n%s", zone, out)
	}
}

// checkWithZonemaster checks that Zonemaster reports no error and no DNSSEC warning.
func (l *lab) checkWithZonemaster(zone string) {
	var report []struct {
		Level, Module, Tag string
		Args               map[string]any
	}
	l.Must(json.Unmarshal([]byte(l.sh("zonemaster-cli --hints hints --no-ipv6 --level INFO --json --no-progress %s 2>/dev/null", zone)), &report))

	sawDenial := false
	for _, r := range report {
		sawDenial = sawDenial || strings.Contains(r.Tag, "HAS_NSEC")
		if r.Level == "ERROR" || r.Level == "CRITICAL" || (r.Level == "WARNING" && r.Module == "DNSSEC") {
			l.T.Errorf("zonemaster, %s: %+v", zone, r)
		}
	}

	if !sawDenial {
		l.T.Errorf("zonemaster did not examine the denial of %s", zone)
	}
}
