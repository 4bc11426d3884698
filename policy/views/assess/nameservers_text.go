package assess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// A NameserverFinding is a finding with its remedy.
type NameserverFinding struct {
	Finding
	Next, Command string
}

// String returns the finding and its remedy as one line.
func (f NameserverFinding) String() string { return f.Text + ". " + f.Next + ": " + f.Command }

// Findings returns a finding for each stale address, for each set of nodes that zones leave out, and for local names.
func (v *Nameservers) Findings() (list []NameserverFinding) {
	names := map[StaleNameserver][]dnszone.Name{}
	for _, s := range v.Stale {
		group := s
		group.Zone, group.Name = "", ""
		names[group] = append(names[group], s.Name)
	}

	for group, all := range names {
		slices.Sort(all)
		list = append(list, v.staleFinding(group, slices.Compact(all)))
	}
	for o, zones := range v.unlisted {
		list = append(list, o.finding(zones))
	}
	if len(v.local) > 0 {
		list = append(list, localFinding(v.local))
	}

	slices.SortFunc(list, func(a, b NameserverFinding) int {
		return cmp.Or(cmp.Compare(a.Code, b.Code), cmp.Compare(a.Text, b.Text))
	})
	return list
}

func (v *Nameservers) staleFinding(s StaleNameserver, names []dnszone.Name) NameserverFinding {
	subject := fmt.Sprintf("The nameserver %s is", names[0])
	if len(names) > 1 {
		subject = fmt.Sprintf("The nameservers %s are", dnszone.List(names, len(names)))
	}

	m, present := v.nodes[s.Node]
	what := fmt.Sprintf("the former address of node %s, which is not in the cluster", s.Node)
	switch {
	case s.Guessed:
		what = "which comes from a backup and is not known to lead to a node"
	case present:
		what = fmt.Sprintf("a former address of node %s, which is now at %s", s.Node, m.DNSHosts()[0])
	}

	k := NameserverMoved.Kind()
	f := NameserverFinding{
		Code: NameserverMoved, Severity: s.Severity, Text: fmt.Sprintf("%s at %s, %s", subject, s.Host, what),
		Next: k.Next, Command: k.Command,
	}
	if !s.To.IsValid() {
		label := names[0].FirstLabel()
		f.Next = fmt.Sprintf("Drop it (--remove %s), confirm the address (--keep %s), or point it at a node that has joined", label, s.Host)
		f.Command += " --add " + wording.ShellQuote(label) + "=NODE"
	}
	return f
}

func (o omission) finding(zones []dnszone.Name) NameserverFinding {
	nodes := strings.Fields(o.nodes)
	what := "leave out node " + nodes[0]
	if len(nodes) > 1 {
		what = "leave out nodes " + strings.Join(nodes, ", ")
	}
	if o.sole != "" {
		what = "lead only to node " + o.sole + ", and " + what
	}

	k := NodeUnlisted.Kind()
	text := fmt.Sprintf("The NS records of %s %s", dnszone.List(zones, len(zones)), what)
	return NameserverFinding{
		Code: NodeUnlisted, Severity: k.Severity, Text: text,
		Next: k.Next, Command: k.Command + " --add " + strings.Join(nodes, " --add "),
	}
}

func localFinding(zones []dnszone.Name) NameserverFinding {
	k := NameserverLocal.Kind()
	text := fmt.Sprintf("The NS records of %s have names under .local or inside Kubernetes", dnszone.List(zones, len(zones)))
	return NameserverFinding{
		Code: NameserverLocal, Severity: k.Severity, Text: text,
		Next: k.Next, Command: strings.ReplaceAll(k.Command, "{name}", wording.ShellQuote(zones[0].String())),
	}
}
