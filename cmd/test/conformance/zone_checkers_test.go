package conformance

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// Zonemaster and DNSViz check a zone as registries and operators do. They need port 53, a root and a delegation, so
// everything runs in a network namespace: NSD serves the root and the parent zone, and Meridian serves the zone on two
// addresses of each family.

const (
	rootAddr     = "45.33.1.1"
	checkedNS1   = "45.33.2.53"
	checkedNS2   = "91.10.3.53"
	checkedNS1v6 = "2a01:4f8:1::53"
	checkedNS2v6 = "2600:3c00:2::53"
)

var checkedZone = harness.ZoneText{Name: "judged.test", Text: `$TTL 3600
@	IN SOA	ns1 hostmaster 2026010101 14400 3600 1209600 3600
	IN NS	ns1
	IN NS	ns2
	IN MX	10 mail
	IN A	45.33.2.80
	IN AAAA	2a01:4f8:1::80
	IN TXT	"v=spf1 mx -all"
	IN CAA	0 issue "letsencrypt.org"
ns1	IN A	` + checkedNS1 + `
	IN AAAA	` + checkedNS1v6 + `
ns2	IN A	` + checkedNS2 + `
	IN AAAA	` + checkedNS2v6 + `
mail	IN A	45.33.2.25
hostmaster IN A	45.33.2.25
www	IN CNAME @
*.app	IN A	45.33.2.81
old	IN DNAME www
`}

// startDelegatedZone starts NSD and Meridian in a new namespace, and imports the zone.
func startDelegatedZone(t *testing.T) *harness.Namespace {
	t.Helper()
	nsd := harness.RequireProgram(t, "nsd")
	file, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}
	n := harness.NewNamespace(t, "judged", rootAddr, checkedNS1, checkedNS2, checkedNS1v6, checkedNS2v6)
	dir := t.TempDir()
	soa := " 3600 IN SOA a.root-srv.test. hostmaster.root-srv.test. 1 14400 3600 1209600 3600\n"
	glue := "a.root-srv.test. 3600 IN A " + rootAddr + "\n"
	above := []harness.ZoneText{
		{Name: ".", Text: "." + soa + ". 3600 IN NS a.root-srv.test.\ntest. 3600 IN NS a.root-srv.test.\n" + glue},
		{Name: "test", Text: "test." + soa + "test. 3600 IN NS a.root-srv.test.\n" + glue + "judged 3600 IN NS ns1.judged\njudged 3600 IN NS ns2.judged\n" +
			"ns1.judged 3600 IN A " + checkedNS1 + "\nns1.judged 3600 IN AAAA " + checkedNS1v6 + "\n" +
			"ns2.judged 3600 IN A " + checkedNS2 + "\nns2.judged 3600 IN AAAA " + checkedNS2v6 + "\n"},
	}
	for _, z := range above {
		harness.WriteFile(t, harness.ZoneFile(dir, harness.ZoneText{Name: "zone-" + z.Name}), z.Text)
	}
	config := harness.NSDConfig(dir, rootAddr, "53", above)
	for _, z := range above {
		config = strings.Replace(config, harness.ZoneFile(dir, z), harness.ZoneFile(dir, harness.ZoneText{Name: "zone-" + z.Name}), 1)
	}
	harness.WriteFile(t, dir+"/conf", config)
	n.Start(nil, nsd, "-d", "-c", dir+"/conf")

	harness.WriteFile(t, dir+"/node.yaml", fmt.Sprintf("node: judged\nregion: here\ndataDir: %s/data\ndns: {listen: [%q, %q, %q, %q]}\napi: {listen: \"127.0.0.1:8080\"}\ncluster: {listen: \"127.0.0.1:7300\", bootstrap: true}\n",
		dir, checkedNS1+":53", checkedNS2+":53", "["+checkedNS1v6+"]:53", "["+checkedNS2v6+"]:53"))
	env := []string{"MERIDIAN_TOKEN=" + harness.AdminToken}
	n.Start(env, file, "serve", "--config", dir+"/node.yaml")
	harness.WriteFile(t, dir+"/judged", checkedZone.Text)
	harness.Eventually(t, 60*time.Second, "the zone is imported", func() error {
		cmd := n.Command(file, "zone", "import", "--name", checkedZone.Name, dir+"/judged")
		cmd.Env = append(os.Environ(), env...)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	return n
}

func TestZonemaster(t *testing.T) {
	program := harness.RequireProgram(t, "zonemaster-cli")
	n := startDelegatedZone(t)
	hints := filepath.Join(t.TempDir(), "hints")
	harness.WriteFile(t, hints, ". 3600 IN NS a.root-srv.test.\na.root-srv.test. 3600 IN A "+rootAddr+"\n")

	out, err := n.Command(program, "--hints", hints, "--level", "INFO", "--json", "--no-progress", checkedZone.Name).Output()
	if err != nil {
		t.Fatalf("running zonemaster-cli: %v\n%s", err, out)
	}

	var report []struct {
		Level, Module, Tag string
		Args               map[string]any
	}
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatalf("decoding Zonemaster's report: %v\n%s", err, out)
	}

	modules := map[string]bool{}
	for _, r := range report {
		modules[r.Module] = true
		switch {
		case r.Level == "ERROR" || r.Level == "CRITICAL", r.Level == "WARNING" && r.Tag != "NAMESERVER_IP_WITHOUT_REVERSE":
			t.Errorf("Zonemaster reports %s: %s %s %v, want no error or warning", r.Level, r.Module, r.Tag, r.Args)
		}
	}

	for _, m := range []string{"ADDRESS", "BASIC", "CONSISTENCY", "DELEGATION", "DNSSEC", "NAMESERVER", "SYNTAX", "ZONE"} {
		if !modules[m] {
			t.Errorf("no finding mentions %s: %d findings", m, len(report))
		}
	}
}

func TestDNSViz(t *testing.T) {
	program := harness.RequireProgram(t, "dnsviz")
	n := startDelegatedZone(t)
	dir := t.TempDir()
	servers := checkedZone.Name + "+:ns1." + checkedZone.Name + "=" + checkedNS1 + ",ns1." + checkedZone.Name + "=[" + checkedNS1v6 + "],ns2." + checkedZone.Name + "=" + checkedNS2 + ",ns2." + checkedZone.Name + "=[" + checkedNS2v6 + "]"

	probe := n.Command(program, "probe", "-A", "-a", checkedZone.Name, "-x", servers, "-o", dir+"/probe", checkedZone.Name, "www."+checkedZone.Name, "any.app."+checkedZone.Name, "x.old."+checkedZone.Name)
	if out, err := probe.CombinedOutput(); err != nil {
		t.Fatalf("dnsviz probe: %v\n%s", err, out)
	}

	for _, level := range []string{"info", "warning"} {
		out, err := n.Command(program, "grok", "-l", level, "-r", dir+"/probe").Output()
		if err != nil {
			t.Fatalf("dnsviz grok -l %s: %v\n%s", level, err, out)
		}
		// grok prints the findings at the given level and above.
		if text := strings.TrimSpace(string(out)); (level == "info" && !strings.Contains(text, "x.old."+checkedZone.Name)) || (level == "warning" && text != "") {
			t.Errorf("at level %s:\n%s", level, text)
		}
	}
}
