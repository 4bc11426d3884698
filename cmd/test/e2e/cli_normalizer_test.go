package e2e

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// normalizer replaces the parts of the CLI's output that differ between runs with fixed values.
type normalizer struct {
	known *strings.Replacer // replaces this run's addresses and ports
	rules []harness.Replacement
}

func newNormalizer(c *harness.Cluster) *normalizer {
	var pairs []string
	for i, p := range c.Nodes {
		n := fmt.Sprint(i + 1)
		pairs = append(pairs, p.APIAddr, "127.0.0.1:808"+fmt.Sprint(i), p.DNSAddr, "127.0.0.1:530"+n, p.ClusterAddr, "127.0.0.1:730"+n)
		pairs = append(pairs, c.Regions[i].Addr, "10.0."+n+".1:8000", c.Regions[i].Host(), "10.0."+n+".1")
	}

	_, port, _ := net.SplitHostPort(c.Regions[0].Addr)
	pairs = append(pairs, ":"+port, ":8000", "port: "+port, "port: 8000", `"port": `+port, `"port": 8000`)
	n := &normalizer{known: strings.NewReplacer(pairs...)}
	for _, r := range [][2]string{
		{`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}Z`, "2026-01-02 03:04:05.678Z"},
		{`\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ`, "2026-01-02 03:04:05Z"},
		{`\d{4}-\d\d-\d\dT[\d:.]+Z`, "2026-01-02T03:04:05Z"},
		{`(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d+ \d\d:\d\d:\d\dZ`, "Jan 2 03:04:05Z"},
		{`(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d+ \d\d:\d\dZ`, "Jan 2 03:04Z"},
		{`\b\d\d:\d\d:\d\d\.\dZ`, "03:04:05.6Z"},
		{`\b\d[\d.a-zµ]*s ago`, "12ms ago"},
		{`"(age|lastHeard|stateAge|latency|took|connect|firstByte|difference|uncertainty)": "[^"]*"`, `"$1": "12ms"`},
		{`\bc\d+\b`, "c17"},
		{`\bd\d{2,}\b`, "d17"},
		{`\b(revision|term|index|if-revision|"(?:revision|index|term|commit|applied|generation|epoch|seq)":) ?\d+`, "${1} 12"},
		{`(--before|meridian rollback|meridian undo) \d+`, "$1 12"},
		{`revisions \d+ and \d+`, "revisions 11 and 12"},
		{`(?m)^#\d+  `, "#12  "},
		{`(?m)^Entries \d+ to \d+ (.*) \d+:[0-9a-f]{64}`, "Entries 1 to 12 $1 12:7b92e4f4e3a58541..."},
		{`--for \d+h\d+m\d+s`, "--for 2h0m0s"}, // the remaining time
		{`--for \d+m\d+s`, "--for 5m0s"},
		{`-r\d+\.(zone|yaml|backup)`, "-r12.$1"},
		{`of cluster [0-9a-f]{16}`, "of cluster 5c0a1e2f3b4d5c6e"},
		{`; \d+ (KiB|bytes)`, "; 12 KiB"},
		{`from [23]/3 locations`, "from 3/3 locations"},
		{`(vantages  at \S+): .*`, "$1: connection reset"}, // or a timeout, on a busy machine
		{`previously \d+`, "previously 11"},
		{`\b(Revision|entry|ends at) \d+`, "$1 12"},
		{`\bmer_[A-Za-z0-9_-]{20,}`, "mer_k3JbXxV2m0qT7cWl9eRz5uYpA1sDfGhK"},
		{`\b(token|revoke) [0-9a-f]{8}\b`, "$1 0a1b2c3d"},
		{`tokens/[0-9a-f]{8}`, "tokens/0a1b2c3d"},
		{`(?m)^[0-9a-f]{8}\t`, "0a1b2c3d\t"},
		{`"(version|commit|go|platform)": "[^"]*"`, `"$1": "..."`},
		{`\bmeridian \S+( \(\S+\))?, go\S+ \S+`, "meridian v1.0.0, go1.26.0 linux/amd64"},
	} {
		n.rules = append(n.rules, harness.Replacement{Pattern: regexp.MustCompile(r[0]), With: r[1]})
	}

	return n
}

var (
	tokenID         = regexp.MustCompile(`^[0-9a-f]{8}$`)
	durationPattern = regexp.MustCompile(`^\d[\d.]*(ns|µs|ms|s)$`)
	voteList        = regexp.MustCompile(`^(us-east|eu-central|ap-southeast) (up|down|pending)(, \S+ \S+)*$`)
	tookLine        = regexp.MustCompile(`(?m)^  (dns|connect|tls|first byte|other|took) +\S+.*$`)
	// headingLine matches a table's heading line, including headings such as 1ST BYTE.
	headingLine = regexp.MustCompile(`^[A-Z]{2,}( [A-Z]+)*(  +[A-Z0-9 ]+)+$`)
	anyGap      = regexp.MustCompile(`  +`)
)

// normalize returns text with fixed values, and with $HOME in place of the directory work.
func (n *normalizer) normalize(text, work string) string {
	text = n.known.Replace(strings.ReplaceAll(text, work, "$HOME"))
	for _, r := range n.rules {
		text = r.Pattern.ReplaceAllString(text, r.With)
	}

	text = tookLine.ReplaceAllStringFunc(text, func(l string) string { return fmt.Sprintf("  %-10s %8s", tookLine.FindStringSubmatch(l)[1], "1.23ms") })
	var out []string
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); {
		if !headingLine.MatchString(lines[i]) {
			out = append(out, lines[i])
			i++
			continue
		}

		end := i + 1
		for end < len(lines) && !headingLine.MatchString(lines[end]) && len(anyGap.Split(lines[end], -1)) == len(anyGap.Split(lines[i], -1)) {
			end++
		}

		out = append(out, normalizeTable(lines[i:end])...)
		i = end
	}

	return strings.Join(out, "\n")
}

// normalizeTable replaces the cells of a table that differ between runs, and realigns its columns.
func normalizeTable(lines []string) []string {
	var rows [][]string
	for _, l := range lines {
		rows = append(rows, anyGap.Split(l, -1))
	}

	heading := rows[0]
	for n, row := range rows {
		if n == 0 {
			continue
		}

		for i, cell := range row {
			switch h := heading[i]; {
			case (h == "APPLIED" || h == "ANSWERS BY" || h == "REVISION") && cell != "-":
				row[i] = "12"
			case h == "VERSION" && cell != "-":
				row[i] = "v0.7.0"
			case h == "CLOCK" && cell != "-":
				row[i] = "+1.2ms"
			case h == "CERTIFICATE" && cell != "-":
				row[i] = "expires 2027-01-02"
			case (h == "ID" || h == "BY") && tokenID.MatchString(cell):
				row[i] = "0a1b2c3d"
			case (slices.Contains(heading, "VANTAGE") || slices.Contains(heading, "FROM")) && durationPattern.MatchString(cell):
				row[i] = "1.23ms"
			case h == "VOTED" && cell == "pending":
				row[i] = "up"
			case voteList.MatchString(cell): // the order of the votes is random
				status := "down"
				if strings.Contains(cell+",", " up,") {
					status = "up"
				}
				row[i] = fmt.Sprintf("us-east %s, eu-central %s", status, status)
			}
		}
	}

	rows = slices.CompactFunc(rows, slices.Equal[[]string]) // the number of samples so far is random
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}

	w.Flush()
	return strings.Split(strings.TrimSuffix(b.String(), "\n"), "\n")
}
