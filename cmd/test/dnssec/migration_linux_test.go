package dnssec

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const (
	migrationPage = "zones/dnssec-migration.md"
	movedZone     = "example.com"
	movedWWW      = "45.33.5.80" // the address of www at the other provider
)

var movedQuestions = []labQuestion{
	{"", dns.TypeSOA, labData}, {"", dns.TypeNS, labData}, {"", dns.TypeDNSKEY, labData},
	{"mail", dns.TypeA, labData}, {"mail", dns.TypeAAAA, labNoData}, {"b.deep", dns.TypeA, labNoData},
	{"www", dns.TypeA, labData}, {"www", dns.TypeTXT, labData}, {"alias", dns.TypeA, labData},
	{"#.wild", dns.TypeA, labData}, {"#.old", dns.TypeA, labData}, {"n#", dns.TypeA, labNoName},
}

// provider is another signer, with a KSK and a ZSK. DIR, HOST and ALG stand for its directory, address and algorithm.
type provider struct{ name, program, args, keygen, config string }

var providers = []provider{
	{"BIND", "named", "-g -4 -n 1 -c DIR/conf",
		"for role in '-f KSK -P sync -9d' ''; do dnssec-keygen -K DIR -a ALG -L 3 -P -9d -A -9d $role example.com; done; cp DIR/K* old-keys", `
options { directory "DIR"; listen-on { HOST; 127.0.0.1; }; pid-file none; session-keyfile "DIR/session.key";
  recursion no; dnssec-validation no; notify no; allow-transfer { any; }; querylog no; };
controls { };
dnssec-policy lab { dnskey-ttl 3; keys { ksk lifetime unlimited algorithm ALG; zsk lifetime unlimited algorithm ALG; }; };
zone "example.com" { type primary; file "example.com.zone"; dnssec-policy lab; update-policy local; };
`},
	{"Knot DNS", "knotd", "-c DIR/conf",
		"for role in ksk zsk; do keymgr -c DIR/conf example.com generate algorithm=ALG $role=yes; done; cp DIR/keys/keys/* old-keys", `
server:
  listen: HOST@53
  rundir: DIR
database:
  storage: DIR
acl:
  - id: lab
    address: HOST
    action: [transfer, update]
policy:
  - id: lab
    manual: on
    algorithm: ALG
    cds-cdnskey-publish: none
zone:
  - domain: example.com
    storage: DIR
    acl: lab
    dnssec-signing: on
    dnssec-policy: lab
`},
}

// migration moves a signed zone between another provider and Meridian, while validators watch.
type migration struct {
	*validatorWatch
	provider
	algorithm    string
	home         string // the provider's directory
	stopProvider func()
	secondary    bool // Meridian transfers the zone from the provider
}

// forEachProvider runs test with BIND and with Knot DNS as the other provider, each signing with its entry in
// algorithms.
func forEachProvider(t *testing.T, algorithms [2]string, test func(*migration)) {
	forEachOf(t, providers, algorithms, test)
}

// forEachOf is like forEachProvider, for other configurations of the two.
func forEachOf(t *testing.T, providers []provider, algorithms [2]string, test func(*migration)) {
	tier.Long(t, "waits for minutes until resolvers have forgotten old keys")
	for _, tool := range []string{"knotd", "keymgr", "dnssec-keygen", "nsupdate"} {
		peertest.Program(t, tool)
	}

	for i, p := range providers {
		t.Run(p.program, func(t *testing.T) {
			t.Parallel()
			m := &migration{validatorWatch: &validatorWatch{lab: newLab(t)}, provider: p, algorithm: algorithms[i]}
			m.install()
			m.sh("mkdir old-keys; %s", m.fill(p.keygen))
			harness.WriteFile(t, m.path("example.com.zone"), labApex(movedZone, 1, labTTL, labProvider)+labRecords+"www A "+movedWWW+"\n")
			m.startProvider()
			m.servers[movedZone] = []string{labProvider}
			m.ds[movedZone] = m.sh("dig @%s example.com DNSKEY | dnssec-dsfromkey -2 -f - example.com", labProvider)
			m.publishParent(labParents...)
			m.validatorWatch = m.watchValidators([]string{movedZone}, movedQuestions)
			m.secure.Store(true)
			m.runSection("Check each step")
			test(m)
			m.outlastCaches()
			m.runSection("Check each step")
			m.stop()
		})
	}
}

// fill replaces the placeholders of a provider's commands and configuration.
func (m *migration) fill(text string) string {
	return strings.NewReplacer("DIR", m.home, "HOST", labProvider, "ALG", m.algorithm).Replace(text)
}

// install gives the provider a new directory, without keys.
func (m *migration) install() {
	m.home = peertest.Dir(m.T, "")
	harness.WriteFile(m.T, m.home+"/conf", m.fill(m.config))
}

func (m *migration) startProvider() {
	m.sh("cp example.com.zone %s", m.home)
	_, m.stopProvider = m.startDaemon(m.program, strings.Fields(m.fill(m.args))...)
	harness.Eventually(m.T, labTimeout, m.name+" has signed the zone", func() error {
		_, err := m.trySh(m.fill("dig @HOST example.com AXFR +onesoa > axfr && dnssec-verify -z -o example.com axfr"))
		return err
	})
}

// waitsForCaches matches the commands that, as the page says, are refused until caches have expired.
var waitsForCaches = regexp.MustCompile(`^meridian zone (ds|delete) `)

// runSection runs the commands under a heading of the migration page. A comment restricts a command to one provider.
func (m *migration) runSection(heading string) {
	m.T.Helper()
	m.T.Log(time.Now().Format(time.TimeOnly), heading)
	_, text, _ := strings.Cut(harness.ReadRepoFile(m.T, "docs/"+migrationPage), "# "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n#")

	commands := harness.DocCommands(migrationPage, text)
	if len(commands) == 0 {
		m.T.Fatalf("%s has no commands under %q", migrationPage, heading)
	}

	inLab := strings.NewReplacer("$OTHER", labProvider, "$NODE", labNodes[0], "/var/cache/bind", "DIR",
		"--dnssec", "--dnssec"+labCheckFlags, " zone sign", " zone sign"+labSignFlags, "key import", "key import"+labSignFlags,
		"keymgr", "keymgr -c DIR/conf", "knotc", "knotc -c DIR/conf", "nsupdate", "nsupdate -4 -k DIR/session.key")
	for _, d := range commands {
		if _, only, ok := strings.Cut(d.Command, " # "); ok && !strings.HasSuffix(only, m.name) {
			continue
		}

		var timeout time.Duration
		if waitsForCaches.MatchString(d.Command) {
			timeout = labTimeout
		}

		harness.Eventually(m.T, timeout, heading, func() error {
			_, err := m.trySh(m.fill(inLab.Replace(d.Command)))
			return err
		})
	}
}

// delegate changes the delegation, and waits until resolvers have followed.
func (m *migration) delegate(hosts ...string) {
	m.setNS(hosts...)
	m.awaitRounds(time.Duration(m.nsTTL) * time.Second)
	m.outlastCaches()
	m.runSection("Change the delegation")
}

// setNS changes the NS records at both providers and at the parent.
func (m *migration) setNS(hosts ...string) {
	var names []string
	update := "server HOST\nzone example.com\n"
	for _, host := range hosts {
		names = append(names, labServerName(host))
		update += fmt.Sprintln("update add example.com", labTTL, "NS", labServerName(host))
	}

	for _, host := range m.servers[movedZone] {
		if !slices.Contains(hosts, host) {
			update += fmt.Sprintln("update delete example.com NS", labServerName(host))
		}
	}

	nsupdate := "nsupdate"
	if m.program == "named" {
		nsupdate = "nsupdate -4 -l -k DIR/session.key"
		update = strings.TrimPrefix(update, "server HOST\n")
	}

	m.sh("echo '%ssend' | %s", m.fill(update), m.fill(nsupdate))
	if m.secondary {
		m.sh("meridian zone secondary refresh example.com")
	} else {
		m.sh("meridian zone set example.com @ %d NS %s", labTTL, strings.Join(names, " "))
	}

	m.servers[movedZone] = hosts
	m.publishParent(labParents...)
}

// publishDS publishes the DS records that Meridian asks for, of which there must be want.
func (m *migration) publishDS(want int) {
	ds := m.signingStatusOf(movedZone).DS
	if len(ds) != want {
		m.T.Fatalf("want %d DS records, got %v", want, ds)
	}
	m.ds[movedZone] = strings.Join(ds, "\n")
	m.publishParent(labParents...)
	m.outlastCaches()
}

// addSecondSigner makes Meridian the zone's second signer.
func (m *migration) addSecondSigner() {
	m.runSection("Copy the zone")
	m.runSection("Exchange keys")
	m.assertFails("meridian zone check --dnssec example.com --server "+labNodes[0]+labCheckFlags, "is bogus") // it has no DS yet
	m.runSection("Publish both DS records")
	m.publishDS(2)
	m.runSection("Delegate to both")
	m.delegate(labProvider, labNodes[0], labNodes[1])
}

// assertWaitsForDelegation claims that a zone has moved while it is still delegated to Meridian, and checks that
// Meridian keeps waiting for the parent.
func (l *lab) assertWaitsForDelegation(zone string) {
	l.sh("meridian zone unsign %s --moved", zone)
	l.awaitWaiting(zone, "the parent to stop delegating to")
}

// awaitWaiting waits until a zone's status says that it is waiting for something.
func (l *lab) awaitWaiting(zone, what string) {
	l.T.Helper()
	harness.Eventually(l.T, labTimeout, "the zone waits for "+what, func() error {
		if s := l.signingStatusOf(zone); !strings.Contains(s.Waiting, what) {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
}

func TestE2ELabMoveWithKeys(t *testing.T) {
	forEachProvider(t, [2]string{"rsasha256", "ecdsap256sha256"}, func(m *migration) {
		m.runSection("Copy the zone")
		retired := strings.TrimSpace(m.sh("%s", m.fill("dnssec-keygen -q -K old-keys -a ALG -P -99d -A -99d -I -9d -D -5d example.com")))
		m.assertFails("meridian zone key import example.com old-keys/"+retired+".private", "none of these keys is in use")
		m.runSection("Move in with the keys")
		if keys := m.signingStatusOf(movedZone).Keys; len(keys) != 2 {
			m.T.Errorf("want the active KSK and ZSK, got %+v", keys)
		}
		m.delegate(labNodes...)
		m.stopProvider()
		m.outlastCaches()
		m.assertFails("meridian zone delete example.com --yes", "DS record")

		m.install()
		m.runSection("Export the zone and its keys")
		m.runSection("Load them")
		m.startProvider()
		m.assertWaitsForDelegation(movedZone)
		m.outlastCaches()
		m.assertFails("meridian zone delete example.com --yes", "may still be using these nameservers")
		m.delegate(labProvider)
		m.runSection("Delete the zone")
	})
}

func TestE2ELabMoveInWithTwoSigners(t *testing.T) {
	forEachProvider(t, [2]string{"ecdsap256sha256", "rsasha256"}, func(m *migration) {
		m.addSecondSigner()
		m.assertFails("meridian zone key remove-foreign example.com all", "still sign with these keys")
		m.delegate(labNodes...)
		m.stopProvider()
		m.runSection("Drop the other provider")
		m.publishDS(1)

		harness.Eventually(m.T, labTimeout, "the foreign keys are gone", func() error {
			if s := m.signingStatusOf(movedZone); len(s.Foreign) > 0 {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	})
}

func TestE2ELabMoveInAsSecondary(t *testing.T) {
	forEachProvider(t, [2]string{"ecdsap256sha256", "ecdsap256sha256"}, func(m *migration) {
		m.secondary = true
		m.runSection("Take over a secondary zone")
		m.delegate(labProvider, labNodes[0], labNodes[1])
		m.runSection("Exchange keys")
		m.sh("meridian zone secondary refresh example.com") // in place of a NOTIFY
		m.runSection("Publish both DS records")
		m.publishDS(2)
		m.runSection("Delegate to both")
	})
}

func TestE2ELabMoveOutWithTwoSigners(t *testing.T) {
	forEachProvider(t, [2]string{"ed25519", "ed25519"}, func(m *migration) {
		theirs := m.ds[movedZone]
		m.addSecondSigner()
		m.delegate(labProvider)
		m.runSection("Delete the zone")
		m.ds[movedZone] = theirs
		m.publishParent(labParents...)
	})
}
