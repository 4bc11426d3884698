package docs

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// ownDataDir gives a machine its own /var/lib/meridian, hides any real node's configuration, and deletes the tokens
// that init saves.
const ownDataDir = `mkdir -p lib; mount --bind lib /var/lib
[ ! -d /etc/meridian ] || mount -t tmpfs none /etc/meridian
rm -f contexts.yaml lib/meridian/admin.token
`

// TestReplaceEveryMachine follows "Replace a node" in docs/operate/nodes.md three times, with no saved token.
func TestReplaceEveryMachine(t *testing.T) {
	tier.Long(t, "replaces three machines in turn, which takes over a minute")
	t.Parallel()
	for _, program := range []string{"nsd", "unbound", "dig", "curl"} {
		peertest.Program(t, program)
	}

	in := startInternet(t, harness.NewLAN(t))
	regions := []string{"us-east", "eu-central", "us-west"}

	var nodes []*machine
	var delegation string
	for i, verb := range []string{"init", "join", "join"} {
		name, addr := fmt.Sprint("ns", i+1), fmt.Sprint("192.0.2.", 51+i)
		m := in.addMachine(name, addr)
		m.prepare = ownDataDir

		in.setUp(m, "meridian "+verb+" --region "+regions[i])
		nodes = append(nodes, m)
		delegation += fmt.Sprintf("gtm 3600 NS %s.gtm\n%[1]s.gtm 3600 A %s\n", name, addr)
	}

	nodes[1].follow("meridian service create www.gtm.example.com --check https://www.example.com/healthz --yes " +
		"--server us-east=192.0.2.10 --server eu-central=198.51.100.10")
	in.publish(delegation)

	incident := in.causeIncident(nodes[0])
	passphrase := nodes[0].follow("cat /var/lib/meridian/backup.passphrase")
	nodes[0].follow("dig +short www.gtm.example.com # shows: .10")
	defer in.keepResolving("www.gtm.example.com")()

	_, section, _ := strings.Cut(harness.ReadRepoFile(t, "docs/operate/nodes.md"), "## Replace a node\n")
	section, _, _ = strings.Cut(section, "\n##")
	for i, old := range nodes {
		addr := fmt.Sprint("203.0.113.", 61+i)
		nodes[i] = in.addMachine("new-"+old.name, addr)
		nodes[i].prepare = ownDataDir

		in.lan.SetCable(old.name, false)
		old.stop()

		steps := strings.NewReplacer("ns1", old.name, "us-east", regions[i], "192.0.2.54", addr).Replace(section)
		in.followReplacement(steps, nodes[(i+1)%3], nodes[i])

		// Before the next machine, the section asks to wait for the resolvers, and for the history of incidents.
		nodes[i].follow("dig +short " + old.name + ".gtm.example.com # shows: " + addr)
		nodes[i].follow("meridian incidents # shows: " + incident)
	}

	for _, m := range nodes {
		m.follow("meridian cluster check # shows: No problems found in 3 members")
		m.follow("meridian incidents # shows: " + incident)
	}

	nodes[0].follow("echo " + strings.TrimSpace(passphrase) + " >kept; chmod 600 kept; cmp kept /var/lib/meridian/backup.passphrase && " +
		"meridian restore /var/lib/meridian/backups/*.backup --passphrase-file kept --dry-run")
}

// followReplacement runs the blocks of the manual's section.
func (in *internet) followReplacement(section string, other, fresh *machine) {
	var place, printed string
	for _, m := range productionStep.FindAllStringSubmatch(section, -1) {
		if m[1] != "" {
			place = m[1]
		}

		for line := range strings.Lines(m[2]) {
			line = strings.TrimPrefix(strings.TrimSpace(line), "sudo ")
			switch {
			case place == "another node":
				in.joinToken = strings.TrimSpace(other.follow(line + " --config node.yaml"))
			case place == "your DNS provider":
				checkPrinted(in.t, printed, line)
				label, _, _ := strings.Cut(line, ".")
				in.zone = regexp.MustCompile(`(?m)^`+label+`\.gtm .*\n`).ReplaceAllString(in.zone, "")
				in.publish(line + "\n")
			case strings.HasPrefix(line, "meridian join "):
				in.setUp(fresh, line)
			case line == "meridian zone nameservers":
				printed = fresh.follow(line + " --yes")
			default:
				fresh.follow(line)
			}
		}
	}
}

// causeIncident takes a web server away until the cluster lists an incident, and returns its ID.
func (in *internet) causeIncident(m *machine) string {
	m.follow(`meridian get health -o json www-us-east/server-1 # shows: "measured": "up"`)
	in.network.MustRun("ip", "address", "delete", "192.0.2.10/32", "dev", "eth0")
	defer in.network.AddAddress("192.0.2.10", "eth0")

	return strings.TrimSpace(m.follow(`meridian incidents | grep -m1 -oE 'i[0-9]{8}-[0-9]{6}'`))
}

// keepResolving asks the resolver for a name until stop is called, and fails the test for each missing answer. It repeats
// a query as a stub resolver does, because Unbound drops one that has waited 1.9 s for a dead nameserver.
func (in *internet) keepResolving(name string) (stop func()) {
	ctx, cancel := context.WithCancel(in.t.Context())

	var asking sync.WaitGroup
	asking.Go(func() {
		asked := 0
		for tick := time.Tick(250 * time.Millisecond); ctx.Err() == nil; <-tick {
			out, err := in.network.Command("dig", "+short", "+tries=6", "+time=5", "@"+resolverAddr, name).Output()
			if asked++; err != nil || !strings.HasSuffix(string(out), ".10\n") {
				in.t.Errorf("query %d got no address from the resolver: %v\n%s", asked, err, out)
			}
		}
		in.t.Logf("the resolver was asked %d times", asked)
	})

	return func() {
		cancel()
		asking.Wait()
	}
}
