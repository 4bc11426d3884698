package client

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/miekg/dns"
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/dnscheck"
	"github.com/meridian-gtm/meridian/policy"
)

// dnssecCheckFlags holds the flags of zone check --dnssec.
type chainCheck struct {
	on                   bool
	resolver, anchorFile string
	servers              []string
}

func (k *chainCheck) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&k.on, "dnssec", false, "validate the live zone from the root down")
	c.Flags().StringVar(&k.resolver, "resolver", "", "resolver to query, as ADDRESS[:PORT] (default: the first in /etc/resolv.conf)")
	c.Flags().StringVar(&k.anchorFile, "trust-anchor", "", "file of DS or DNSKEY records to trust (default: IANA's root keys)")
	c.Flags().StringSliceVar(&k.servers, "server", nil, "also validate these nameservers, as ADDRESS[:PORT], with each other's keys")
	c.MarkFlagsMutuallyExclusive("dnssec", "name")
}

// validateArgs checks the arguments of either form of zone check.
func (k *chainCheck) args(cmd *cobra.Command, args []string) error {
	if k.on {
		return exactly("ZONE", "such as example.com")(cmd, args)
	}
	if k.resolver != "" || k.anchorFile != "" || len(k.servers) > 0 {
		return errors.New("--resolver, --trust-anchor and --server need --dnssec")
	}
	return exactly("FILE", "a zone file, or - for standard input")(cmd, args)
}

// run validates the live zone's DNSSEC and prints the report. It returns errFound unless the zone is secure.
func (k *chainCheck) run(cmd *cobra.Command, g *globals, name string) error {
	zone, err := policy.ParseName(name)
	if err != nil {
		return err
	}
	options, err := k.options(cmd)
	if err != nil {
		return err
	}
	report, err := dnscheck.Check(cmd.Context(), zone, options)
	if err != nil {
		return fmt.Errorf("cannot check %s: %v", zone, err)
	}
	done, err := g.structure(cmd.OutOrStdout(), report)
	if err != nil {
		return err
	}
	if !done {
		printChain(cmd.OutOrStdout(), report)
	}
	if report.Result != dnscheck.Secure {
		return errFound
	}
	return nil
}

// options converts the flags to checker options. The defaults are the root trust anchors and the system's resolver.
func (k *chainCheck) options(cmd *cobra.Command) (o dnscheck.Options, err error) {
	anchors := []byte(dnscheck.RootAnchors)
	if k.anchorFile != "" {
		if anchors, err = readText(cmd, k.anchorFile); err != nil {
			return o, err
		}
	}
	if o.Anchors, err = dnscheck.ParseAnchors(string(anchors)); err != nil {
		return o, fmt.Errorf("--trust-anchor %s: %w", k.anchorFile, err)
	}
	for _, server := range trimmed(k.servers) {
		o.Servers = append(o.Servers, withDNSPort(server))
	}
	resolver := k.resolver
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

func printChain(w io.Writer, report *dnscheck.Report) {
	tags := func(list []uint16) string { return orDash(strings.Trim(fmt.Sprint(list), "[]")) }
	var rows [][]string
	for _, link := range report.Chain {
		expires := "-"
		if !link.Expires.IsZero() {
			expires = link.Expires.Format(time.DateTime + "Z")
		}
		rows = append(rows, []string{link.Zone.String(), link.Result, tags(link.DS), tags(link.Keys), expires})
	}
	table(w, []string{"ZONE", "RESULT", "DS", "KEYS", "SIGNED UNTIL"}, rows)
	printWarnings(w, report.Warnings)
	for _, problem := range report.Problems {
		fmt.Fprintln(w, "problem:", problem)
	}
	fmt.Fprintf(w, "%s is %s: %s.\n", report.Zone, report.Result, map[string]string{
		dnscheck.Secure:   "its keys, answers and denials validate",
		dnscheck.Insecure: "resolvers accept its answers without validating them",
		dnscheck.Bogus:    "validating resolvers reject these answers",
	}[report.Result])
}
