package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	checkUsage  = "https://, http:// or tcp:// `URL` that a healthy server answers"
	statusUsage = "HTTP `STATUS` of a healthy server, or a list such as 200-204,301"
	placeUsage  = "a region's airport code, cloud region, city (\"Portland, OR\") or LAT,LON, as `REGION=PLACE`"
)

func serviceCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "service",
		Short: "Create, list, update and delete the names that fail over",
		Long: `A service is a DNS name that Meridian answers with your healthy servers.

To add, replace or remove its servers, use meridian server. To see all its settings, use
meridian describe service/NAME, and to edit those, meridian get config and apply.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(serviceCreateCommand(g), serviceListCommand(g), serviceUpdateCommand(g), serviceDeleteCommand(g), serviceDismissCommand(g))
	return c
}

// serviceOptions holds the flags of service create.
type serviceOptions struct {
	outline         api.ServiceOutline
	servers, places []string
	noProbe, yes    bool
}

func serviceCreateCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	o := &serviceOptions{}
	c := &cobra.Command{
		Use:   "create NAME --check URL --server REGION=ADDRESS...",
		Short: "Create a service with its regions, monitor and pools",
		Long: `Create a DNS name that sends each client to the nearest healthy server, or with --failover
to the first healthy region in the order given. The nodes probe the servers first. Then one
change creates everything. No existing object is changed.

The monitor gets an interval of 5s, and all else has its default. A monitor or pool whose
name is taken gets a number.

To keep your DNS provider, choose a name in a new subdomain, such as www.gtm.example.com.
If no zone contains the name, one is created too; on a terminal, you are asked first. The
command prints the records to add at the provider.

Probes go to each server's address, ask for the host and path of --check, and expect status
200, or that of --status. The host is the name that clients type, and that the servers'
certificates have.

A comma separates servers. Join the addresses of one server with "+", as in
us-east=192.0.2.10+2001:db8::10. Each is probed, and one drain covers them all.

A region is your name for a location. The place of a new one comes from its name, if that
is a cloud region, an airport code or a city, or else from its server's address.`,
		Example: `  meridian service create www.gtm.example.com --check https://www.example.com/healthz \
      --server us-east=192.0.2.10 --server eu-central=198.51.100.10
  meridian service create mq.gtm.example.com --check tcp://:5672 --failover \
      --server main=192.0.2.20,192.0.2.21 --server spare=198.51.100.20 --dry-run > mq.yaml`,
		Args: cmdutil.ExactlyOneArg("NAME", "such as www.gtm.example.com"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.outline.Name = args[0]
			if err := o.parseFlags(); err != nil {
				return err
			}
			return o.create(cmd, g)
		},
	}

	f := c.Flags()
	f.StringVar(&o.outline.Check, "check", "", checkUsage)
	f.StringVar(&o.outline.Status, "status", "", statusUsage+" (default 200)")
	f.StringArrayVar(&o.servers, "server", nil, "a server to send clients to: its region and its IP address, IPV4+IPV6 or hostname, as `REGION=ADDRESS`; repeatable")
	f.BoolVar(&o.outline.Failover, "failover", false, "use the regions in the order given, instead of the nearest")
	f.StringArrayVar(&o.places, "place", nil, placeUsage)
	f.StringVar(&o.outline.Zone, "zone", "", "zone to create if none contains the name (default: the name's parent)")
	f.BoolVar(&o.outline.ReplaceRecords, "replace-records", false, "take the place of the zone's records at this name")
	f.BoolVar(&o.noProbe, "no-probe", false, "create the service without probing its servers first")
	f.Bool("dry-run", false, "print the objects as a document for apply, without probing or changing anything")
	cmdutil.AddYesFlag(c, &o.yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// parseFlags adds --server and --place to the outline.
func (o *serviceOptions) parseFlags() (err error) {
	if o.outline.Check == "" || len(o.servers) == 0 {
		return errors.New("a service needs a health check and servers, as in: " +
			"--check https://www.example.com/healthz --server us-east=192.0.2.10 --server eu-central=198.51.100.10")
	}

	o.outline.Servers, err = parseServers("--server", o.servers, o.places)
	return err
}

// parseServers parses lists of REGION=ADDRESS, which errors call what, and the values of --place.
func parseServers(what string, texts, places []string) (servers []api.ServerOutline, _ error) {
	for _, text := range texts {
		region := ""
		for address := range strings.SplitSeq(text, ",") {
			if before, after, ok := strings.Cut(address, "="); ok {
				region, address = strings.TrimSpace(before), after
			}
			if region == "" {
				return nil, fmt.Errorf("%s %q has no region; write REGION=ADDRESS, as in us-east=192.0.2.10", what, text)
			}
			servers = append(servers, api.ServerOutline{Region: region, Address: address})
		}
	}

	for _, text := range places {
		region, place, _ := strings.Cut(text, "=")
		i := slices.IndexFunc(servers, func(s api.ServerOutline) bool { return strings.EqualFold(s.Region, region) })
		switch {
		case i < 0 || place == "":
			return nil, fmt.Errorf("--place %q must name the region of a %s and its place, as in %s=FRA",
				text, what, servers[0].Region)
		case servers[i].Place != "":
			return nil, fmt.Errorf("--place is given twice for region %s", region)
		}
		servers[i].Place = place
	}
	return servers, nil
}

// create has the node build the objects, probes the servers, and applies the change.
func (o *serviceOptions) create(cmd *cobra.Command, g *cmdutil.GlobalFlags) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	ctx, out := cmd.Context(), cmd.OutOrStdout()
	s, r, err := cmdutil.Decode[api.ServiceSuggestion](cmdutil.ReadResponse(conn.SuggestService(ctx, o.outline)))
	if err != nil {
		return cmdutil.WithFlagNames(err)
	}

	c, err := cmdutil.PlanCreation(ctx, g, conn, r, "service "+s.Name)
	if err != nil {
		return err
	}

	warnings := slices.Concat(s.Warnings, c.Plan.Warnings)
	if g.DryRun {
		cmdutil.NoteDryRun(cmd, warnings)
		if hint := o.applyHint(s.Zone); hint != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), hint)
			s.Notes = append(s.Notes, hint)
		}
		return printServiceDocument(out, g, s, c.Fields["document"])
	}

	progress := g.ProgressOutput(cmd)
	fmt.Fprintln(progress, strings.Join(s.Notes, "\n"))
	cmdutil.PrintWarnings(progress, warnings)
	if !o.noProbe {
		if err := c.Probe(ctx, progress, "created", "Correct --check or --server. If no clients use this name yet, you can pass --no-probe"); err != nil {
			return withStatusAdvice(err, c.Trial)
		}
	}

	// A new zone affects nobody until it is delegated, so a script need not confirm it.
	if s.Zone != nil && o.outline.Zone == "" && cmdutil.IsTerminal(cmd.InOrStdin()) {
		offer := fmt.Sprintf("No zone contains %s, so this also creates zone %s, served by your nodes.", s.Name, s.Zone.Name)
		if err := cmdutil.Confirm(cmd, o.yes, offer); err != nil {
			return err
		}
	}

	next := "Check the servers with: meridian status"
	if s.Zone != nil {
		next = cmdutil.DelegationHint(s.Zone.Name)
	}
	if err := c.Apply(cmd, g, s.Steps, next); err != nil {
		return err
	}

	if !o.noProbe {
		awaitVerdicts(ctx, conn, c.Plan.Changes)
	}
	return nil
}

// otherSuccess matches the detail of a check that failed with a status which usually means success.
var otherSuccess = regexp.MustCompile(`\bstatus (2\d\d), expected (\d[-\d]*(?: or \d[-\d]*)*)`)

// withStatusAdvice adds to the error of a trial how to accept such a status, if a server answered with one.
func withStatusAdvice(err error, trial api.Trial) error {
	for _, c := range trial.Checks {
		if m := otherSuccess.FindStringSubmatch(c.Detail); m != nil && c.Blocking {
			return fmt.Errorf("%w\nIf status %s means that a server is healthy, pass --status %s,%[2]s", err, m[1], strings.ReplaceAll(m[2], " or ", ","))
		}
	}
	return err
}

// verdictWait limits the wait for the first verdicts, which usually come within the new monitor's interval.
const verdictWait = 8 * time.Second

// awaitVerdicts waits until the servers of the pools that edits have added are no longer of unknown health, since a
// trial of their checks gives them no verdict. It gives up silently, because status then says what is missing.
func awaitVerdicts(ctx context.Context, conn *cmdutil.Connection, edits []api.Edit) {
	var pools []string
	for _, e := range edits {
		if addsPool(e) {
			pools = append(pools, strings.TrimPrefix(e.Object, "pool/"))
		}
	}

	ctx, cancel := context.WithTimeout(ctx, verdictWait)
	defer cancel()

	unknown := func(h api.EndpointHealth) bool { return h.Measured == "unknown" }
	for len(pools) > 0 {
		health, _, err := cmdutil.Decode[api.HealthList](cmdutil.ReadResponse(conn.ListHealth(ctx, &api.ListHealthParams{Pool: strings.Join(pools, ",")})))
		if err != nil || !slices.ContainsFunc(health.Items, unknown) {
			return
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// applyHint returns what apply needs besides the document of a dry run, or "".
func (o *serviceOptions) applyHint(newZone *api.ZoneSuggestion) string {
	switch {
	case newZone != nil:
		return "Before you apply the document, create its zone: meridian zone create " + newZone.Name
	case o.outline.ReplaceRecords:
		return "Apply the document with --replace-records."
	}
	return ""
}

// printServiceDocument prints a suggestion's objects for apply. In YAML, comments hold the rest.
func printServiceDocument(w io.Writer, g *cmdutil.GlobalFlags, s api.ServiceSuggestion, objects json.RawMessage) error {
	if g.Output == "json" {
		_, err := g.PrintStructuredValue(w, objects)
		return err
	}

	text, err := document.EncodeValue(objects, document.YAML)
	if err != nil {
		return err
	}

	var header strings.Builder
	fmt.Fprintln(&header, strings.Join(s.Notes, "\n"))
	cmdutil.PrintProviderSteps(&header, s.Steps)
	for line := range strings.Lines(header.String()) {
		fmt.Fprintln(w, strings.TrimSpace("# "+line))
	}

	_, err = w.Write(text)
	return err
}
