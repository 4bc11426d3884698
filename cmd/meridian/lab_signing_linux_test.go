package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/probes/peertest"
)

// TestLab signs zones while validators watch. It ends with a wrong DS, to show that they would notice a fault.
func TestLab(t *testing.T) {
	l := newLab(t)
	l.host()
	a := l.watch(labZones, labQuestions)
	l.refuses("meridian zone export --signed nsec.com", "not signed")
	l.refuses("meridian zone check --dnssec nsec.com"+labCheckFlags, "is insecure")
	l.each("zone sign ZONE --denial DENIAL" + labSignFlags)
	l.drive(labZones, "secure", nil)
	a.outlastCaches()
	a.secure.Store(true)
	a.listen(0)
	a.stop()
	l.each("zone check --dnssec ZONE --server " + strings.Join(labNodes, ",") + labCheckFlags)
	l.each("zone export --signed ZONE > signed && ldns-verify-zone signed && grep -q '^www.*RRSIG.A ' signed")
	l.each("explain www.ZONE | grep -q 'state  *secure'")

	_, l.ds["nsec.com"] = l.ldnsKey("nsec.com")
	l.publish(labParents...)
	for _, v := range l.validators {
		l.awaitAddress(v.host, "mail.nsec.com.", func(addr string) bool { return addr == "" })
	}
	l.refuses("meridian zone check --dnssec nsec.com"+labCheckFlags, "matches none of its keys")
	l.movedTooEarly("nsec.com")
}

const labValidity = 20 * time.Second

// TestE2ELabLifeCycle takes zones through every rollover and back to unsigned, and kills the leader in each step.
func TestE2ELabLifeCycle(t *testing.T) {
	longLab(t)
	l := newLab(t)
	l.host()
	a := l.watch(labZones, labQuestions)
	l.each(fmt.Sprint("zone sign ZONE --denial DENIAL --validity ", labValidity, labSignFlags))
	l.refuses("meridian zone ds compact.com", "too early")
	l.drive(labZones, "secure", l.killLeader)
	a.outlastCaches()
	a.secure.Store(true)
	l.refuses("meridian zone key roll nsec.com --emergency", "remove the DS")
	l.refuses("meridian zone key add-foreign nsec.com $(ldns-keygen -a ED25519 nsec.com).key", "algorithm")

	a.rollWithLaggingParent()
	for _, command := range []string{
		"zone key roll ZONE --algorithm 15",
		"zone sign ZONE --keys split",
		"zone key roll ZONE --zsk",
		"zone key roll ZONE --ksk",
		"zone key roll ZONE --ksk --emergency",
		"zone key roll ZONE --algorithm 8",
	} {
		before := l.signing("nsec.com").Keys
		l.each(command)
		l.drive([]string{"compact.com"}, "rolling", nil)
		l.refuses("meridian zone key roll compact.com", "cannot start a rollover")
		l.drive(labZones, "secure", l.killLeader)
		if slices.Equal(before, l.signing("nsec.com").Keys) {
			t.Errorf("%s left the keys as they were", command)
		}
	}

	a.secure.Store(false)
	l.each("zone unsign ZONE --yes")
	l.drive(labZones, "unsigned", l.killLeader)
	a.outlastCaches()
}

// rollWithLaggingParent rolls a combined key, which must stay for as long as one server of the parent has its DS.
func (a *audience) rollWithLaggingParent() {
	a.each("zone key roll ZONE")
	eventually(a.t, labPatience, "the new DS is given out", func() error {
		if s := a.signing("nsec.com"); s.Step != "switch-ds" {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
	a.ds["nsec.com"] = a.sh("meridian zone ds nsec.com 2>/dev/null")
	a.publish(labParents[0])
	a.listen(labValidity)
	if s := a.signing("nsec.com"); s.Step != "switch-ds" {
		a.t.Errorf("the rollover did not wait for the parent's second server: %+v", s)
	}
	a.publish(labParents...)
	a.drive(labZones, "secure", a.killLeader)
}

// restartLeader kills the leader, waits for a new one, and restarts the killed node.
func (l *lab) killLeader() {
	i := l.leader()
	l.nodes[i].kill()
	l.leader()
	l.start(i)
	l.awaitSerial(labNodes[i], "nsec.com", 0)
}

// TestE2ELabOutages fails and drains regions, changes the denial, and leaves one restarted node to renew signatures alone.
func TestE2ELabOutages(t *testing.T) {
	longLab(t)
	l := newLab(t)
	l.host()
	a := l.watch(labZones, labQuestions)
	l.each(fmt.Sprint("zone sign ZONE --denial DENIAL --validity ", labValidity, labSignFlags))
	l.drive(labZones, "secure", nil)
	a.outlastCaches()
	a.secure.Store(true)

	awaitEast := func(want bool) {
		for _, node := range labNodes {
			l.awaitAddress(node, "cdn.nsec.com.", func(addr string) bool { return (addr == l.sites[0].host) == want })
		}
		a.listen(labTTL * time.Second)
	}
	awaitEast(true)
	for _, sick := range []bool{true, false} {
		l.sites[0].breaks(sick)
		awaitEast(!sick)
	}
	l.sh("meridian drain region/us-east --reason lab --for 1h")
	awaitEast(false)
	l.sh("meridian undrain region/us-east")
	awaitEast(true)
	for _, denial := range []string{"nsec3", "compact", "nsec", "DENIAL"} {
		l.each("zone sign ZONE --denial " + denial)
		a.listen(labTTL * time.Second)
	}

	a.stop() // no query can succeed while all nodes are down
	for _, p := range l.nodes {
		p.kill()
	}
	// The node takes all three addresses, as with anycast: Knot Resolver can give up when most nameservers are dead.
	l.sh(`sed -i 's/^dns:.*/dns: {listen: ["%s:53"]}/' %s`, strings.Join(labNodes, `:53", "`), l.nodes[0].config)
	l.start(0)
	l.awaitSerial(labNodes[0], "nsec.com", 0)
	a = l.watch(labZones, labQuestions)
	a.secure.Store(true)
	a.listen(3 * labValidity)
}

// TestE2ELabCheckers runs the checking tools of registries and operators on each kind of denial.
func TestE2ELabJudges(t *testing.T) {
	longLab(t)
	peertest.Program(t, "dnsviz")
	peertest.Program(t, "zonemaster-cli")
	l := newLab(t)
	l.host()
	l.each("zone sign ZONE --denial DENIAL" + labSignFlags)
	l.drive(labZones, "secure", nil)
	a := l.watch(labZones, labQuestions)
	a.outlastCaches()
	a.stop()
	l.each("zone export --signed ZONE > signed && meridian zone ds ZONE > ds && ldns-verify-zone -k ds signed && dnssec-verify -z -o ZONE signed")
	for _, zone := range labZones {
		l.delv(zone)
		l.dnsviz(zone)
		l.zonemaster(zone)
	}
}

// checkWithDelv checks that delv validates the answer to every lab question.
func (l *lab) delv(zone string) {
	for _, q := range labQuestions {
		want := "fully validated"
		if q.want == labUnsigned {
			want = "unsigned answer"
		}
		out := l.sh("delv -4 -a root.conf @%s -q %s -t %s", labResolver, q.in(zone), dns.Type(q.typ))
		if !strings.Contains(out, want) || strings.Contains(out, "failed") && !strings.Contains(out, "failed: ncache") {
			l.t.Errorf("delv, %v in %s:\n%s", q, zone, out)
		}
	}
}

// checkWithDNSViz checks that DNSViz finds the zone secure and without errors.
func (l *lab) dnsviz(zone string) {
	names := map[string]string{}
	for _, q := range labQuestions {
		names[q.name] = q.in(zone)
	}
	l.sh("dnsviz probe -4 -A -a . -x .:%s=%s -o probe %s", labServerName(labRoot), labRoot, strings.Join(slices.Sorted(maps.Values(names)), " "))
	if out := l.sh("dnsviz print -t root.key -r probe"); !strings.Contains(out, "\n"+zone+" [.") || strings.Contains(out, "[!") {
		l.t.Errorf("dnsviz does not find %s secure:\n%s", zone, out)
	}
	if out := l.sh("dnsviz grok -c -l error -r probe"); out != "" {
		l.t.Errorf("dnsviz, %s:\n%s", zone, out)
	}
}

// checkWithZonemaster checks that Zonemaster reports no error and no DNSSEC warning.
func (l *lab) zonemaster(zone string) {
	var report []struct {
		Level, Module, Tag string
		Args               map[string]any
	}
	l.must(json.Unmarshal([]byte(l.sh("zonemaster-cli --hints hints --no-ipv6 --level INFO --json --no-progress %s 2>/dev/null", zone)), &report))
	sawDenial := false
	for _, r := range report {
		sawDenial = sawDenial || strings.Contains(r.Tag, "HAS_NSEC")
		if r.Level == "ERROR" || r.Level == "CRITICAL" || r.Level == "WARNING" && r.Module == "DNSSEC" {
			l.t.Errorf("zonemaster, %s: %+v", zone, r)
		}
	}
	if !sawDenial {
		l.t.Errorf("zonemaster did not examine the denial of %s", zone)
	}
}
