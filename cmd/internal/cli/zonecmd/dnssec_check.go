package zonecmd

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/miekg/dns"
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/dnscheck"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// dnssecCheckFlags holds the flags of zone check --dnssec.
type dnssecCheckFlags struct {
	enabled              bool
	resolver, anchorFile string
	servers              []string
}

func (f *dnssecCheckFlags) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&f.enabled, "dnssec", false, "validate the live zone from the root down")
	c.Flags().StringVar(&f.resolver, "resolver", "", "resolver to query, as ADDRESS[:PORT] (default: the first in /etc/resolv.conf)")
	c.Flags().StringVar(&f.anchorFile, "trust-anchor", "", "file of DS or DNSKEY records to trust (default: IANA's root keys)")
	c.Flags().StringSliceVar(&f.servers, "server", nil, "also validate these nameservers, as ADDRESS[:PORT], with each other's keys")
	c.MarkFlagsMutuallyExclusive("dnssec", "name")
}

// validateArgs checks the arguments of either form of zone check.
func (f *dnssecCheckFlags) validateArgs(cmd *cobra.Command, args []string) error {
	if f.enabled {
		return cmdutil.ExactlyOneArg("ZONE", "such as example.com")(cmd, args)
	}
	if f.resolver != "" || f.anchorFile != "" || len(f.servers) > 0 {
		return errors.New("--resolver, --trust-anchor and --server need --dnssec")
	}
	return cmdutil.ExactlyOneArg("FILE", "a zone file, or - for standard input")(cmd, args)
}

// run validates the live zone's DNSSEC and prints the report. It returns cmdutil.ErrFound unless the zone is secure.
func (f *dnssecCheckFlags) run(cmd *cobra.Command, g *cmdutil.GlobalFlags, name string) error {
	zone, err := dnszone.ParseName(name)
	if err != nil {
		return err
	}

	options, err := f.options(cmd)
	if err != nil {
		return err
	}

	report, err := dnscheck.Check(cmd.Context(), zone, options)
	if err != nil {
		return fmt.Errorf("cannot check %s: %v", zone, err)
	}

	done, err := g.PrintStructuredValue(cmd.OutOrStdout(), report)
	if err != nil {
		return err
	}
	if !done {
		printDNSSECReport(cmd.OutOrStdout(), report)
	}
	if report.Result != dnscheck.Secure {
		return cmdutil.ErrFound
	}

	return nil
}

// options converts the flags to checker options. The defaults are the root trust anchors and the system's resolver.
func (f *dnssecCheckFlags) options(cmd *cobra.Command) (o dnscheck.Options, err error) {
	anchors := []byte(dnscheck.RootAnchors)
	if f.anchorFile != "" {
		if anchors, err = cmdutil.ReadText(cmd, f.anchorFile); err != nil {
			return o, err
		}
	}

	if o.Anchors, err = dnscheck.ParseAnchors(string(anchors)); err != nil {
		return o, fmt.Errorf("--trust-anchor %s: %w", f.anchorFile, err)
	}

	for _, server := range cmdutil.TrimEach(f.servers) {
		o.Servers = append(o.Servers, withDNSPort(server))
	}

	resolver := f.resolver
	if resolver == "" {
		system, err := dns.ClientConfigFromFile("/etc/resolv.conf")
		if err != nil || len(system.Servers) == 0 {
			return o, errors.New("/etc/resolv.conf names no resolver; give one with --resolver")
		}
		resolver = system.Servers[0]
	}

	o.Resolver = withDNSPort(resolver)
	return o, nil
}

// withDNSPort adds port 53 to an address without a port.
func withDNSPort(addr string) string {
	if _, _, err := net.SplitHostPort(addr); err != nil {
		return net.JoinHostPort(strings.Trim(addr, "[]"), "53")
	}
	return addr
}

func printDNSSECReport(w io.Writer, report *dnscheck.Report) {
	tags := func(list []uint16) string { return cmdutil.OrDash(strings.Trim(fmt.Sprint(list), "[]")) }
	var rows [][]string
	for _, link := range report.Chain {
		expires := "-"
		if !link.Expires.IsZero() {
			expires = link.Expires.Format(time.DateTime + "Z")
		}
		rows = append(rows, []string{link.Zone.String(), link.Result, tags(link.DS), tags(link.Keys), expires})
	}

	cmdutil.PrintTable(w, []string{"ZONE", "RESULT", "DS", "KEYS", "SIGNED UNTIL"}, rows)
	cmdutil.PrintWarnings(w, report.Warnings)
	for _, problem := range report.Problems {
		fmt.Fprintln(w, "problem:", problem)
	}

	fmt.Fprintf(w, "%s is %s: %s.\n", report.Zone, report.Result, resultMeanings[report.Result])
}

// resultMeanings explains each result of a DNSSEC check.
var resultMeanings = map[string]string{
	dnscheck.Secure:   "its keys, answers and denials validate",
	dnscheck.Insecure: "resolvers accept its answers without validating them",
	dnscheck.Bogus:    "validating resolvers reject these answers",
}
