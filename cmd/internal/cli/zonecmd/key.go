package zonecmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneKeyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "key",
		Short: "List, roll, import and export DNSSEC keys",
		Long: `Manage the DNSSEC keys of a zone.

A signed zone can move between providers without going insecure. If you have its private
keys, use import and export. Otherwise let both providers sign it for a while, with
add-foreign and remove-foreign.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(zoneKeyListCommand(g), zoneKeyRollCommand(g), zoneKeyImportCommand(g), zoneKeyExportCommand(g), zoneKeyAddForeignCommand(g), zoneKeyRemoveForeignCommand(g))
	return c
}

// zoneAndOneArg returns a validator that requires a zone and one more argument, described by what.
func zoneAndOneArg(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 2 {
			return fmt.Errorf("%[1]s needs a ZONE and %[2]s; see %[1]s --help", cmd.CommandPath(), what)
		}
		return nil
	}
}

func zoneKeyListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var records bool
	c := &cobra.Command{
		Use:               "list ZONE",
		Short:             "List a zone's keys",
		Example:           "  meridian zone key list example.com\n  meridian zone key list example.com --dnskey",
		Args:              cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.GetDnssec(ctx, args[0])
			}, func(out io.Writer, s api.Dnssec) {
				switch {
				case len(s.Keys) == 0:
					printSigningState(cmd.ErrOrStderr(), s)
				case records:
					for _, k := range s.Keys {
						fmt.Fprintln(out, k.Record)
					}
				default:
					printZoneKeys(out, s)
				}
			})
		},
	}

	c.Flags().BoolVar(&records, "dnskey", false, "print Meridian's DNSKEY records, for another signer to publish")
	return c
}

func zoneKeyRollCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var request api.RolloverRequest
	var ksk, zsk bool
	w := &signingWrite{g: g}
	c := &cobra.Command{
		Use:   "roll ZONE",
		Short: "Replace a zone's keys or algorithm",
		Long: `Start a rollover. Each step waits until no resolver can depend on the one before. A ZSK
rolls by itself. Other keys need a new DS record, and meridian zone status says when.

Use --emergency for a stolen combined key, which is the default kind, or a lost or stolen KSK.
Run it once: it interrupts a running rollover, and all waits start again. It keeps a separate
ZSK, so replace that afterwards with --zsk.`,
		Example: `  meridian zone key roll example.com
  meridian zone key roll example.com --zsk
  meridian zone key roll example.com --algorithm ed25519`,
		Args: cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case ksk && !zsk:
				request.Role = "ksk"
			case zsk && !ksk:
				request.Role = "zsk"
			}

			if cmd.Flags().Changed("draft") {
				return cmdutil.SendDraft(cmd, g, w.dryRun, "", map[string]any{"title": w.title, "rollKeys": api.DraftRoll{Zone: args[0], Request: request}})
			}

			return w.send(cmd, args[0], func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.RollZoneKeys(ctx, args[0], nil, request)
			})
		},
	}

	c.Flags().BoolVar(&ksk, "ksk", false, "replace only the key-signing key")
	c.Flags().BoolVar(&zsk, "zsk", false, "replace only the zone-signing key")
	c.Flags().StringVar(&request.Algorithm, "algorithm", "", "change to ecdsap256sha256 (13), ed25519 (15) or rsasha256 (8)")
	c.Flags().BoolVar(&request.Emergency, "emergency", false, "the KSK is lost or stolen, or the combined key is stolen")
	c.MarkFlagsMutuallyExclusive("zsk", "emergency")
	w.addDraftFlag(c)
	return w.addFlags(c)
}

func zoneKeyAddForeignCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	w := &signingWrite{g: g}
	return w.addFlags(&cobra.Command{
		Use:   "add-foreign ZONE FILE",
		Short: "Publish the keys of another provider that signs the zone",
		Long: `Publish another signer's keys beside Meridian's own (RFC 8901, model 2). Both must use the
same algorithm. FILE holds DNSKEY, CDNSKEY, CDS or DS records; use - for standard input.
Foreign KSKs are included in the zone's CDS records and in meridian zone ds.`,
		Example: "  dig @ns1.example.net example.com DNSKEY | meridian zone key add-foreign example.com -",
		Args:    zoneAndOneArg("a FILE of records"),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := cmdutil.ReadText(cmd, args[1])
			if err != nil {
				return err
			}
			return w.send(cmd, args[0], func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.EditForeignKeys(ctx, args[0], nil, api.ForeignKeysEdit{Add: string(text)})
			})
		},
	})
}

func zoneKeyRemoveForeignCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	w := &signingWrite{g: g}
	return w.addFlags(&cobra.Command{
		Use:   "remove-foreign ZONE TAG|all|FILE",
		Short: "Retire the keys of another provider",
		Long: `Retire foreign keys once their signer has stopped using them. Name one by its key tag, or
all of them, or give a file of records. They leave the CDS records now. They stay in the
DNSKEY set for the zone's largest TTL, and until the parent has dropped their DS records.
This is refused if a delegated server is seen to depend on them.`,
		Example: "  meridian zone key remove-foreign example.com 3613\n  meridian zone key remove-foreign example.com all",
		Args:    zoneAndOneArg("a key TAG, all, or a FILE of records"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return w.send(cmd, args[0], func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				text, err := resolveForeignKeys(cmd, conn, args[0], args[1])
				if err != nil {
					return nil, err
				}
				return conn.EditForeignKeys(ctx, args[0], nil, api.ForeignKeysEdit{Remove: string(text)})
			})
		},
	})
}

// resolveForeignKeys returns the records of the foreign keys that which selects: a key tag, "all" or a file name.
func resolveForeignKeys(cmd *cobra.Command, conn *cmdutil.Connection, zone, which string) (text []byte, _ error) {
	tag, err := strconv.Atoi(which)
	if err != nil && which != "all" {
		return cmdutil.ReadText(cmd, which)
	}

	status, _, err := cmdutil.Decode[api.Dnssec](cmdutil.ReadResponse(conn.GetDnssec(cmd.Context(), zone)))
	for _, k := range status.Foreign {
		if which == "all" || k.Tag == tag {
			text = fmt.Appendln(text, k.Record)
		}
	}

	if err == nil && text == nil {
		err = fmt.Errorf("zone %[1]s has no such foreign key (a DNSSEC key of another provider that signs the same zone); see meridian zone key list %[1]s", status.Zone)
	}
	return text, err
}
