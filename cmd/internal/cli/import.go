package cli

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/migrate"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// importOptions holds the flags that all import formats share.
type importOptions struct {
	output, zones string
}

func importCommand() *cobra.Command {
	o := &importOptions{}
	c := &cobra.Command{
		Use:   "import FORMAT FILE",
		Short: "Convert a gdnsd, Route 53, Cloudflare, octoDNS or PowerDNS configuration",
		Long: `Translate another DNS server's configuration into a document for meridian apply and zone
files for meridian zone import. This works offline and does not change the cluster. For a
plain zone file, use meridian zone import directly.

The document goes to standard output or the -o file. Zones go to the --zones directory.

Read the messages on standard error before you apply. Each gives a file and line:
  not translated  this was left out, for the reason given
  note            this behaves differently in Meridian

Exit codes: 0 fully translated, 2 partly translated, 1 error.`,
		Example: `  meridian import gdnsd /etc/gdnsd -o meridian.yaml --zones zones
  meridian import route53 records.json --health-checks checks.json -o meridian.yaml
  meridian import cloudflare balancers.json pools.json monitors.json -o meridian.yaml
  meridian import octodns example.com.yaml --zones zones > meridian.yaml
  meridian import pdns-lua example.com.zone -o meridian.yaml --zones zones
  meridian check -f meridian.yaml                # and then, with a node:
  meridian zone import zones/example.com.zone
  meridian plan -f meridian.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.PersistentFlags().StringVarP(&o.output, "output", "o", "", "write the document to this file (default standard output)")
	c.PersistentFlags().StringVar(&o.zones, "zones", "", "write zone files to this directory, creating it if needed")
	_ = c.MarkPersistentFlagDirname("zones") // fails only for an unknown flag
	c.AddCommand(o.gdnsdCommand(), o.route53Command(), o.cloudflareCommand(), o.octodnsCommand(), o.powerDNSCommand())
	return c
}

func (o *importOptions) gdnsdCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "gdnsd FILE",
		Short: "Convert a gdnsd configuration and its zones",
		Long: `Translate a gdnsd configuration directory, or the "config" file in it. This covers service
types and the simplefo, multifo, weighted, metafo, geoip and static plugins. DYNA and DYNC
records in the "zones" directory become services.`,
		Example: "  meridian import gdnsd /etc/gdnsd -o meridian.yaml --zones zones",
		Args:    cmdutil.ExactlyOneArg("FILE", `the path of gdnsd's configuration directory, or of the file named "config" in that directory`),
		RunE: func(cmd *cobra.Command, args []string) error {
			r, err := migrate.Gdnsd(args[0])
			return o.writeResult(cmd, r, err)
		},
	}
}

func (o *importOptions) route53Command() *cobra.Command {
	var checks, blocks string
	c := &cobra.Command{
		Use:   "route53 FILE",
		Short: "Convert an Amazon Route 53 hosted zone",
		Long: `Translate a hosted zone's record sets from JSON. This covers aliases and weighted,
latency, failover, geolocation, geoproximity, IP-based and multivalue routing. A name's A
and AAAA records become one service if they use the same routing.`,
		Example: `  aws route53 list-resource-record-sets --hosted-zone-id Z1 --output json > records.json
  aws route53 list-health-checks --output json > checks.json
  meridian import route53 records.json --health-checks checks.json -o meridian.yaml --zones zones`,
		Args: cmdutil.ExactlyOneArg("FILE", "the output of aws route53 list-resource-record-sets, or - for standard input"),
		RunE: func(cmd *cobra.Command, args []string) error {
			f := migrate.Route53Files{RecordsName: args[0], ChecksName: checks, CIDRName: blocks}
			var err error
			if f.Records, err = cmdutil.ReadFile(cmd, args[0]); err != nil {
				return err
			}

			for _, more := range []struct {
				file string
				to   *[]byte
			}{{checks, &f.HealthChecks}, {blocks, &f.CIDRBlocks}} {
				if more.file == "" {
					continue
				}
				if *more.to, err = os.ReadFile(more.file); err != nil {
					return err
				}
			}

			r, err := migrate.Route53(f)
			return o.writeResult(cmd, r, err)
		},
	}

	c.Flags().StringVar(&checks, "health-checks", "", "output of aws route53 list-health-checks; without it, servers get no monitors")
	c.Flags().StringVar(&blocks, "cidr-blocks", "", "output of aws route53 list-cidr-blocks, for IP-based routing")
	return c
}

func (o *importOptions) cloudflareCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "cloudflare FILE...",
		Short: "Convert Cloudflare load balancers, pools and monitors",
		Long: `Translate the JSON that Cloudflare's API returns for these lists, in any order:

  /zones/ZONE_ID/load_balancers
  /accounts/ACCOUNT_ID/load_balancers/pools
  /accounts/ACCOUNT_ID/load_balancers/monitors
  /accounts/ACCOUNT_ID/load_balancers/regions    needed only for region_pools

Each load balancer becomes a service. For the other records, export a zone file from
Cloudflare and use meridian zone import.`,
		Example: "  meridian import cloudflare balancers.json pools.json monitors.json regions.json -o meridian.yaml",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("give the files with the load balancers, pools and monitors; see meridian import cloudflare --help")
			}

			var files []migrate.File
			for _, name := range args {
				text, err := cmdutil.ReadFile(cmd, name)
				if err != nil {
					return err
				}
				files = append(files, migrate.File{Name: name, Text: text})
			}

			r, err := migrate.Cloudflare(files...)
			return o.writeResult(cmd, r, err)
		},
	}
}

// singleZoneCommand makes c an import command for a format whose file holds one zone, and adds --name.
func (o *importOptions) singleZoneCommand(c *cobra.Command, translate func(text []byte, file string, name dnszone.Name) (*migrate.Result, error)) *cobra.Command {
	var zone string
	c.RunE = func(cmd *cobra.Command, args []string) error {
		var name dnszone.Name
		if zone != "" {
			n, err := dnszone.ParseName(zone)
			if err != nil {
				return fmt.Errorf("--name: %w", err)
			}
			name = n
		}

		text, err := cmdutil.ReadFile(cmd, args[0])
		if err != nil {
			return err
		}

		r, err := translate(text, args[0], name)
		return o.writeResult(cmd, r, err)
	}

	c.Flags().StringVar(&zone, "name", "", "zone name, if the file does not specify it")
	return c
}

func (o *importOptions) octodnsCommand() *cobra.Command {
	return o.singleZoneCommand(&cobra.Command{
		Use:     "octodns FILE",
		Short:   "Convert an octoDNS zone with dynamic records",
		Long:    "Translate an octoDNS zone, such as example.com.yaml. Dynamic records become services.\nAll other records go into the zone file.",
		Example: "  meridian import octodns example.com.yaml -o meridian.yaml --zones zones",
		Args:    cmdutil.ExactlyOneArg("FILE", "an octoDNS zone file in YAML, or - for standard input"),
	}, migrate.Octodns)
}

func (o *importOptions) powerDNSCommand() *cobra.Command {
	return o.singleZoneCommand(&cobra.Command{
		Use:   "pdns-lua FILE",
		Short: "Convert a PowerDNS zone with LUA records",
		Long: `Translate the output of pdnsutil list-zone. LUA records become services. All other records
go into the zone file.

Supported Lua: ifportup, ifurlup, pickrandom, pickwrandom, pickhashed, pickwhashed,
pickclosest, and if statements that test country, continent, asnum or netmask.`,
		Example: `  pdnsutil list-zone example.com > example.com.zone
  meridian import pdns-lua example.com.zone -o meridian.yaml --zones zones`,
		Args: cmdutil.ExactlyOneArg("FILE", "a zone file, or - for standard input"),
	}, migrate.PowerDNS)
}

// writeResult writes an importer's document and zones, and prints its notes. It returns cmdutil.ErrFound if some input was
// not translated.
func (o *importOptions) writeResult(cmd *cobra.Command, r *migrate.Result, err error) error {
	if err != nil {
		return err
	}

	text, err := document.Encode(r.Config, document.YAML)
	if err != nil {
		return err
	}

	errs := cmd.ErrOrStderr()
	for _, n := range r.Notes {
		fmt.Fprintln(errs, n)
	}

	if o.zones != "" {
		if err := os.MkdirAll(o.zones, 0o755); err != nil {
			return err
		}
	}

	for _, z := range r.Zones {
		if err := o.writeZone(cmd, z); err != nil {
			return err
		}
	}

	if o.output == "" {
		_, err = cmdutil.UnescapedWriter(cmd.OutOrStdout()).Write(text)
	} else if err = os.WriteFile(o.output, text, 0o644); err == nil {
		fmt.Fprintf(errs, "Wrote %s: %s, %s, %s.\n", o.output, cmdutil.CountText(len(r.Config.Services), "service"), cmdutil.CountText(len(r.Config.Pools), "pool"), cmdutil.CountText(len(r.Config.Monitors), "monitor"))
	}

	if err == nil && r.LeftOut() {
		err = cmdutil.ErrFound
	}
	return err
}

// writeZone writes a zone file into the --zones directory, or reports that the zone was skipped.
func (o *importOptions) writeZone(cmd *cobra.Command, z *dnszone.Zone) error {
	errs := cmd.ErrOrStderr()
	if o.zones == "" {
		fmt.Fprintf(errs, "Skipped zone %s (%s). Pass --zones DIR to write it.\n", z.Name, cmdutil.CountText(z.Records, "record"))
		return nil
	}

	var b bytes.Buffer
	if err := zonefile.Write(&b, z); err != nil {
		return fmt.Errorf("zone %s: %w", z.Name, err)
	}

	file := filepath.Join(o.zones, filepath.Base(z.Name.String())+".zone")
	if err := os.WriteFile(file, b.Bytes(), 0o644); err != nil {
		return err
	}

	fmt.Fprintf(errs, "Wrote %s: %s.\n", file, cmdutil.CountText(z.Records, "record"))
	return nil
}
