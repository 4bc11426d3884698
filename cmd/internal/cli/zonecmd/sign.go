package zonecmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// signingPolicyFlags holds the flags that edit a signing policy.
type signingPolicyFlags struct {
	given  api.SigningPolicy
	keyTTL string
}

// signingPolicyField binds a string field of a signing policy to a flag.
type signingPolicyField struct {
	name  string
	field *string
	usage string
}

// signingPolicyFields returns the string fields of p that flags can set.
func signingPolicyFields(p *api.SigningPolicy) []signingPolicyField {
	return []signingPolicyField{
		{"algorithm", &p.Algorithm, "ecdsap256sha256 (13, the default), ed25519 (15) or rsasha256 (8)"},
		{"keys", &p.Keys, "combined (the default), or split for a KSK and a ZSK"},
		{"denial", &p.Denial, "nsec3 (the default with new keys), nsec or compact"},
		{"validity", &p.Validity, "how long signatures are valid (default 14d)"},
		{"ksk-lifetime", &p.KskLifetime, "roll the KSK or combined key at this age, such as 365d, or unlimited"},
		{"zsk-lifetime", &p.ZskLifetime, "roll the ZSK at this age, such as 90d, or unlimited"},
		{"margin", &p.Margin, "extra time in each wait for caches (default 10%, at least 5s)"},
		{"resolver", &p.Parent.Resolver, "ADDRESS[:PORT] of the resolver that finds the parent"},
		{"check-every", &p.Parent.CheckEvery, "how often to ask the parent for DS records"},
	}
}

func (f *signingPolicyFlags) addFlags(c *cobra.Command) {
	for _, flag := range signingPolicyFields(&f.given) {
		c.Flags().StringVar(flag.field, flag.name, "", flag.usage)
	}
	c.Flags().StringVar(&f.keyTTL, "key-ttl", "", "TTL of DNSKEY records (default the SOA's TTL, at most 1h)")
	c.Flags().StringSliceVar(&f.given.Parent.Servers, "parent", nil, "ADDRESS[:PORT] of each parent server, or none for a private zone")
	c.Flags().StringSliceVar(&f.given.OtherSigners, "other-signer", nil, "ADDRESS[:PORT] of each server of another signer")
}

// mergedPolicy fetches a zone's signing policy and overrides it with the flags that were passed. The revision is for
// If-Match.
func (f *signingPolicyFlags) mergedPolicy(cmd *cobra.Command, conn *cmdutil.Connection, zone string) (p api.SigningPolicy, revision string, _ error) {
	status, r, err := cmdutil.Decode[api.Dnssec](cmdutil.ReadResponse(conn.GetDnssec(cmd.Context(), zone)))
	if err != nil {
		return p, "", err
	}

	p = status.Policy
	p.Name = status.Zone
	changed, given := cmd.Flags().Changed, signingPolicyFields(&f.given)
	for i, flag := range signingPolicyFields(&p) {
		text, lifetime := *given[i].field, strings.HasSuffix(flag.name, "-lifetime")
		if (lifetime || flag.name == "validity") && strings.HasSuffix(text, "M") {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: --%s %s means minutes, not months; for months, run this again with days, such as 180d\n", flag.name, text)
		}

		switch {
		case !changed(flag.name):
		case lifetime && text == "unlimited", flag.name == "margin" && text == "10%":
			*flag.field = "" // the default
		default:
			*flag.field = strings.ToLower(text)
		}
	}

	if changed("key-ttl") {
		if err := (*units.Seconds)(&p.KeyTTL).UnmarshalText([]byte(cmp.Or(f.keyTTL, "0"))); err != nil {
			return p, "", fmt.Errorf("--key-ttl: %w", err)
		}
	}

	if changed("parent") {
		p.Parent.Servers = cmdutil.TrimEach(f.given.Parent.Servers)
		p.Parent.None = slices.EqualFunc(p.Parent.Servers, []string{"none"}, strings.EqualFold)
		if p.Parent.None {
			p.Parent.Servers = nil
		}
	}

	if changed("other-signer") {
		p.OtherSigners = cmdutil.TrimEach(f.given.OtherSigners)
	}
	return p, r.Revision(), nil
}

// signingWrite holds the flags shared by the commands that change a zone's DNSSEC signing.
type signingWrite struct {
	g      *cmdutil.GlobalFlags
	dryRun *cmdutil.DryRunner
	title  string // --draft: create a draft with this title instead
}

func (w *signingWrite) addDraftFlag(c *cobra.Command) {
	c.Flags().StringVar(&w.title, "draft", "", "create a draft with this `TITLE` instead, for others to approve")
}

// AddFlags adds --dry-run, --reason and zone completion to c, and returns c.
func (w *signingWrite) addFlags(c *cobra.Command) *cobra.Command {
	c.ValidArgsFunction = cmdutil.CompleteArgs(w.g, cmdutil.ZoneNames)
	w.dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, w.g)
	return c
}

// send makes a write call, and then prints the zone's DNSSEC state.
func (w *signingWrite) send(cmd *cobra.Command, zone string, call func(context.Context, *cmdutil.Connection) (*http.Response, error)) error {
	conn, err := w.g.Connect()
	if err != nil {
		return err
	}

	ctx, out := cmd.Context(), cmd.OutOrStdout()
	bound := func() (*http.Response, error) { return call(ctx, conn) }
	if done, err := w.dryRun.Preview(cmd, w.g, conn, bound, "the signing of zone "+zone); done || err != nil {
		return err
	}

	result, r, err := cmdutil.Decode[api.WriteResult](cmdutil.ReadResponse(bound()))
	if err != nil {
		return cmdutil.WithoutLineNumbers(err)
	}
	if done, err := w.g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	status, _, err := cmdutil.Decode[api.Dnssec](cmdutil.ReadResponse(conn.GetDnssec(ctx, zone)))
	if err != nil {
		return fmt.Errorf("the change was made, but the zone's status cannot be read: %w", err)
	}

	status.Warnings = slices.DeleteFunc(status.Warnings, func(text string) bool { return slices.Contains(result.Warnings, text) })
	printSigningState(out, status)
	w.g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	fmt.Fprintf(out, "Follow it: meridian zone status %s\n", wording.ShellQuote(status.Zone))
	return nil
}

func zoneSignCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var settings signingPolicyFlags
	w := &signingWrite{g: g}
	c := &cobra.Command{
		Use:   "sign ZONE",
		Short: "Turn DNSSEC on for a zone, or change its settings",
		Long: `Generate keys and sign every answer of a zone. Once unsigned answers have expired from
caches, and every server that the parent delegates to answers signed, meridian zone ds
prints the DS record to give to your registrar.

On a signed zone, this changes the settings you name and cancels an unfinished unsign.
An empty value restores a default, but the zone keeps its kind of denial until you name
another. A new algorithm or key scheme starts a rollover.

To move in a zone that already has a DS record, see meridian zone key --help.`,
		Example: "  meridian zone sign example.com\n  meridian zone sign example.com --keys split --zsk-lifetime 90d",
		Args:    cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return w.send(cmd, args[0], func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				p, revision, err := settings.mergedPolicy(cmd, conn, args[0])
				if err != nil {
					return nil, err
				}
				return conn.SignZone(ctx, args[0], &api.SignZoneParams{IfMatch: revision}, p)
			})
		},
	}

	settings.addFlags(c)
	return w.addFlags(c)
}

func zoneUnsignCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var moved, yes bool
	w := &signingWrite{g: g}
	c := &cobra.Command{
		Use:   "unsign ZONE",
		Short: "Turn DNSSEC off for a zone, safely",
		Long: `Ask the parent to remove the zone's DS records. If it does not read CDS records, remove
them at your registrar. The zone stays signed until they are gone from every server of the
parent and from caches. Then its keys are destroyed. Until then, meridian zone sign cancels.

Use --moved once the parent delegates the zone to another provider. The DS records stay,
and answers stay signed. Once the parent has stopped delegating to Meridian, you can delete
the zone after the NS TTL and then the zone's largest TTL have passed.`,
		Example: "  meridian zone unsign example.com\n  meridian zone unsign example.com --moved",
		Args:    cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("draft") {
				return cmdutil.SendDraft(cmd, g, w.dryRun, "", map[string]any{"title": w.title, "unsign": api.DraftUnsign{Zone: args[0], Moved: moved}})
			}

			question := "This turns DNSSEC off for " + args[0] + " once its parent has removed the DS records."
			if err := cmdutil.Confirm(cmd, yes || moved || w.dryRun.Enabled, question); err != nil {
				return err
			}

			return w.send(cmd, args[0], func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.UnsignZone(ctx, args[0], &api.UnsignZoneParams{Moved: moved})
			})
		},
	}

	c.Flags().BoolVar(&moved, "moved", false, "another provider serves the zone now; leave its DS records alone")
	cmdutil.AddYesFlag(c, &yes)
	w.addDraftFlag(c)
	return w.addFlags(c)
}

// zoneOverrideWaitCommand returns meridian zone override-wait, which lets DNSSEC steps go on despite a delegated
// server.
func zoneOverrideWaitCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	w := &signingWrite{g: g}
	c := &cobra.Command{
		Use:   "override-wait ZONE",
		Short: "Let DNSSEC steps go on despite a delegated server",
		Long: `DS records and rollovers wait while a server that the parent delegates to would fail
validation or cannot be reached, and until former servers have expired from caches.
This ends that wait, for the servers that meridian zone status names now, until the zone
is next secure. Other waits stay. It needs the admin role.

Use it when you know that a server is fine, for example when a firewall hides it from the
leader. If you are wrong, validating resolvers will reject the zone.`,
		Example: "  meridian zone override-wait example.com --reason 'ns3 is firewalled; checked by hand'",
		Args:    cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		RunE: func(cmd *cobra.Command, args []string) error {
			question := "Validating resolvers will reject " + args[0] + " if a server that it waits for does not sign with its keys."
			if err := cmdutil.Confirm(cmd, yes || w.dryRun.Enabled, question); err != nil {
				return err
			}
			return w.send(cmd, args[0], func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.OverrideSigningWait(ctx, args[0], &api.OverrideSigningWaitParams{})
			})
		},
	}

	cmdutil.AddYesFlag(c, &yes)
	return w.addFlags(c)
}
