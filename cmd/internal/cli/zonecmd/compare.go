package zonecmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/migrate"
	"github.com/meridian-gtm/meridian/cmd/internal/migrate/zonecompare"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// compareFlags holds the flags of zone compare.
type compareFlags struct {
	server, file, keyFile string
	clients               []string
	rate                  int
}

func zoneCompareCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var f compareFlags
	c := &cobra.Command{
		Use:   "compare ZONE --server OLD",
		Short: "Compare a zone's answers with those of your old provider",
		Long: `Ask the old provider's nameserver and Meridian for every name and type in a zone, and list
the differences. SOA, apex NS and DNSSEC records are ignored. Run it before you change the
delegation.

Steered names are asked repeatedly from several client subnets, and compared as sets of
possible answers. Weights are not compared.

To find names that Meridian lacks, the old server must allow a zone transfer, or you must
pass its zone file with --file.

Exits with 0 if the answers agree, 2 if they differ, and 1 if the comparison could not be
completed.`,
		Example: `  meridian zone compare example.com --server ns1.old-provider.example
  meridian zone compare example.com --server 192.0.2.53 --file example.com.zone
  meridian zone compare example.com --server 192.0.2.53 --client 91.10.0.0/24,198.51.100.0/24`,
		Args:              cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE:              func(cmd *cobra.Command, args []string) error { return f.run(cmd, g, args[0]) },
	}

	c.Flags().StringVar(&f.server, "server", "", "a nameserver of the old provider (host or host:port)")
	c.Flags().StringVar(&f.file, "file", "", "take the old provider's names from this zone file, instead of a transfer")
	c.Flags().StringVar(&f.keyFile, "key-file", "", "sign the transfer with the TSIG key in this file")
	c.Flags().StringSliceVar(&f.clients, "client", nil, "subnets to ask from (default: one per continent and per geo branch)")
	c.Flags().IntVar(&f.rate, "rate", 50, "most queries per second to the old server")
	c.MarkFlagsMutuallyExclusive("file", "key-file")
	return c
}

// run validates the flags, compares the zone with the old provider's, and prints the result.
func (f *compareFlags) run(cmd *cobra.Command, g *cmdutil.GlobalFlags, zone string) error {
	apex, err := dnszone.ParseName(zone)
	switch {
	case err != nil:
		return err
	case f.server == "":
		return errors.New("name a nameserver of the old provider to compare the zone's answers with, such as --server 192.0.2.53")
	case f.rate < 1:
		return fmt.Errorf("--rate must be at least 1, not %d", f.rate)
	}

	c := &zonecompare.Comparison{Server: withDNSPort(f.server), Rate: f.rate}
	if c.Clients, err = parseSubnets(f.clients); err != nil {
		return err
	}
	if err := cmp.Or(g.ValidateOutputFormat(), loadMeridianSide(cmd.Context(), g, apex, c)); err != nil {
		return err
	}

	unlisted, err := f.loadOldNames(cmd, apex, c)
	if err != nil {
		return err
	}

	_, stop := cmdutil.StartProgress(cmd.ErrOrStderr(), func(int64, int) string { return progressBar(c.Progress()) })
	report, err := c.Run(cmd.Context())
	stop()
	if err != nil {
		return err
	}
	if unlisted != nil {
		report.Warnings = append(report.Warnings, fmt.Sprintf("names that Meridian lacks cannot be found, because the zone transfer failed (%v); "+
			"allow a transfer, or pass the old zone file with --file", unlisted))
	}

	if done, err := g.PrintStructuredValue(cmd.OutOrStdout(), report); err != nil {
		return err
	} else if !done {
		printComparison(cmd.OutOrStdout(), report)
	}

	if len(report.Differences) > 0 {
		return cmdutil.ErrFound
	}
	return nil
}

// parseSubnets parses the values of --client.
func parseSubnets(texts []string) (list []netip.Prefix, err error) {
	for _, text := range cmdutil.TrimEach(texts) {
		p, err := netip.ParsePrefix(text)
		if a, notAddress := netip.ParseAddr(text); notAddress == nil {
			p = netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen())
		} else if err != nil {
			return nil, fmt.Errorf("--client %q is neither an address nor a prefix (91.10.0.1, 91.10.0.0/24)", text)
		}
		list = append(list, p.Masked())
	}
	return list, nil
}

// loadMeridianSide gives c the cluster's zone and services, and the means to ask it for answers.
func loadMeridianSide(ctx context.Context, g *cmdutil.GlobalFlags, apex dnszone.Name, c *zonecompare.Comparison) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	conn.ExtendTimeout(ctx, time.Minute)
	r, err := cmdutil.ReadResponse(conn.GetZone(ctx, apex.String(), cmdutil.WithHeader("Accept", mediaZone)))
	if err != nil {
		return err
	}
	if c.Zone, err = zonefile.ParseExport(bytes.NewReader(r.Body), apex, apex.String()); err != nil {
		return err
	}

	config, err := conn.Config(ctx)
	if err != nil {
		return err
	}

	c.Services = zonecompare.Services(&config, c.Clients)
	var oneAtATime sync.Mutex // the client keeps the state of its failover between nodes
	c.Explain = func(ctx context.Context, name dnszone.Name, typ uint16, client netip.Prefix) (zonecompare.Explanation, error) {
		oneAtATime.Lock()
		defer oneAtATime.Unlock()
		params := &api.ExplainParams{Name: name.FQDN(), Type: zonefile.TypeString(typ)}
		if client.IsValid() {
			params.Client = client.String()
		}
		x, _, err := cmdutil.Decode[zonecompare.Explanation](cmdutil.ReadResponse(conn.Explain(ctx, params, cmdutil.WithHeader("Accept", "application/json"))))
		return x, err
	}
	return nil
}

// loadOldNames gives c the old server's names, from --file or a transfer. unlisted is the reason why a transfer that the
// user did not ask for has failed.
func (f *compareFlags) loadOldNames(cmd *cobra.Command, apex dnszone.Name, c *zonecompare.Comparison) (unlisted, err error) {
	if f.file == "" && f.keyFile == "" {
		c.Old, unlisted = zonecompare.Transfer(cmd.Context(), c.Server, apex, nil)
		return unlisted, nil
	}

	text, err := cmdutil.ReadText(cmd, cmp.Or(f.file, f.keyFile))
	if err != nil {
		return nil, err
	}

	if f.keyFile != "" {
		var key api.TSIGKeyWrite
		if err := parseTSIGKeyFile(string(text), &key); err != nil {
			return nil, fmt.Errorf("--key-file: %w", err)
		}
		signer := &zonecompare.Key{Name: key.Name, Algorithm: cmp.Or(key.Algorithm, tsigkey.DefaultAlgorithm), Secret: key.Secret}
		if c.Old, err = zonecompare.Transfer(cmd.Context(), c.Server, apex, signer); err != nil {
			return nil, fmt.Errorf("the zone transfer with key %s failed: %w", key.Name, err)
		}
		return nil, nil
	}

	old, dynamic, err := migrate.ReadZone(text, f.file, apex)
	if err != nil {
		return nil, err
	}

	c.Old = zonecompare.Listing{}
	c.Old.AddZone(old)
	for _, name := range dynamic {
		c.Old.Add(name, zonecompare.Dynamic)
	}
	return nil, nil
}

// progressBar draws the share of names that have been compared.
func progressBar(done, total int) string {
	const width = 30
	filled := width * done / max(total, done, 1)
	return fmt.Sprintf("[%s%s] %d of %d names", strings.Repeat("#", filled), strings.Repeat("-", width-filled), done, total)
}

// printComparison prints the differences between the old provider's answers and Meridian's, and a summary.
func printComparison(w io.Writer, r *zonecompare.Report) {
	for _, d := range r.Differences {
		from := ""
		if len(d.Clients) > 0 {
			from = " from " + strings.Join(d.Clients, ", ")
		}

		fmt.Fprintf(w, "%s %s%s\n", d.Name, d.Type, from)
		for _, record := range d.Old {
			fmt.Fprintf(w, "  old       %s\n", record)
		}
		for _, record := range d.Meridian {
			fmt.Fprintf(w, "  meridian  %s\n", record)
		}
	}

	const maxWarnings = 20 // a zone may have another TTL on every record
	if more := len(r.Warnings) - maxWarnings; more > 1 {
		fmt.Fprintf(w, "Skipped %d warnings; -o json lists them.\n", more)
		r.Warnings = r.Warnings[more:]
	}

	cmdutil.PrintWarnings(w, r.Warnings)
	result := "no differences"
	if len(r.Differences) > 0 {
		result = cmdutil.CountText(len(r.Differences), "difference")
	}
	fmt.Fprintf(w, "Compared %s of %s with %s: %s.\n", cmdutil.CountText(r.Names, "name"), r.Zone, r.Server, result)
}
