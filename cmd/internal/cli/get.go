package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

// resourceKind describes how get fetches and prints one kind of resource.
type resourceKind struct {
	name  string
	items string // what its rows are, if name does not say
	list  func(*cmdutil.Connection, context.Context) (*http.Response, error)
	get   func(c *cmdutil.Connection, ctx context.Context, name string) (*http.Response, error)
	// heading and rows define the table. A single object is printed as a list of one.
	heading         []string
	defaultLastCell string // the last column is omitted if every row has this value
	rows            rowsFunc
	rowsAt          func(level int) rowsFunc                         // replaces rows if they show a default that depends on the feature level
	detail          func(w io.Writer, body []byte) error             // prints more about a single object, after its row
	footer          func(w io.Writer, items []json.RawMessage) error // prints notes after the table of a list
	health          healthColumn                                     // adds the column HEALTH; may be nil
	minWidth        int                                              // the table is not cut to less
}

// A rowsFunc returns the rows of a table of items.
type rowsFunc = func(items []json.RawMessage) ([][]string, error)

func getCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	names := []string{"config", "records", "latency"}
	var records api.ListRRsetsParams
	var health api.ListHealthParams
	var limit int
	var period time.Duration
	var w *cmdutil.Watcher

	for _, k := range getKinds {
		names = append(names, k.name)
	}

	slices.Sort(names)
	c := &cobra.Command{
		Use:   "get KIND [NAME]",
		Short: "Show objects, health, drains, or the whole configuration",
		Long: `List objects of one kind, or show one, also as KIND/NAME. KIND, singular or plural, is one of
` + strings.Join(names[:len(names)/3], ", ") + `,
` + strings.Join(names[len(names)/3:2*len(names)/3], ", ") + `,
` + strings.Join(names[2*len(names)/3:], ", ") + `.

  get config                the whole document, as YAML that apply accepts
  get config -o hcl         the cluster as resources for OpenTofu and Terraform
  get records ZONE [NAME]   a zone's records
  get latency [SUBJECT]     measured latency between clients and regions
  get windows               servers that left the answers, and when cached answers expire
  get drains                drains, shares and forced states (also get controls)
  get health ADDRESS        what each node's probes say of a server
  get health POOL/ENDPOINT  the same for one pool; --history adds up to 90 days of
                            changes, votes, latency and loss
  get health REGION|POOL    the servers of a region or a pool

get servers, nodes, drills, incidents, users and receivers run the commands that list those.

In get health, HEALTH is what the health checks find, and SEEN BY counts the nodes that agree.
STATE is what the answers go by, after drains and forced states. NOTE gives the IDs of those
(see get drains), and says "recovering" while a server gradually gets its clients back.

In get services, HEALTH is what the clients get; "served elsewhere" means that some are
away from their first choice. meridian status says why. In get pools, a pool is down when
failures leave it fewer usable servers than its minAvailable. In get sources, errors are
"not measured" if a log has no HTTP statuses or no recent requests.

-w watches until Ctrl-C. It refreshes on every cluster event and at least every 2 seconds
(-w 10s sets the interval). In a pipe, it prints only when something changes. If the node
goes down, it reports that once and tries the next address or waits.`,
		Example: `  meridian get health
  meridian get health 192.0.2.10
  meridian get health web-us-east/a --history 24h
  meridian get pool web-us-east
  meridian get controls -o json
  meridian get health -w
  meridian get health --state down,degraded
  meridian get latency country/DE
  meridian get config > meridian.yaml
  meridian get config -o hcl > meridian.tf
  meridian get records example.com
  meridian get records example.com mail.example.com --type MX`,
		ValidArgsFunction: completeGet(g, names),
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 1 || (len(args) > 2 && (len(args) > 3 || args[0] != "records")) {
				return fmt.Errorf("get takes a kind and an optional name; the kinds are %s", strings.Join(names, ", "))
			}

			kind := splitObjectID(args)[0]
			if _, ok := findKind(kind); !ok && !slices.Contains(names, kind) {
				return unknownKind(args, names)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			args = splitObjectID(args)
			return w.Run(cmd, g, func() error { return runGet(cmd, g, args, names, records, health, limit, period) })
		},
	}

	w = cmdutil.AddWatchFlag(c)
	c.Flags().StringVar(&records.Type, "type", "", "filter records by type")
	c.Flags().StringVar(&records.After, "after", "", "continue a list of records or latencies after this item")
	c.Flags().StringVar(&health.State, "state", "", "filter health by state, such as down,degraded")
	c.Flags().StringVar(&health.Pool, "pool", "", "filter health by pool, such as web-us-east,web-eu")
	c.Flags().StringVar(&health.Region, "region", "", "filter health by region")
	c.Flags().StringVar(&health.Q, "search", "", "filter health by words or an address, such as 192.0.2.10")
	c.Flags().IntVar(&limit, "limit", 1000, "maximum number of record sets or latency subjects (0 for all)")
	c.Flags().Var((*cmdutil.DurationFlag)(&period), "history", "show a server's health over this period, such as 24h (max 2160h)")
	return c
}

// splitObjectID turns a sole argument such as region/us-east into a kind and a name. It returns other arguments unchanged.
func splitObjectID(args []string) []string {
	kind, name, _ := strings.Cut(args[0], "/")
	switch {
	case len(args) > 1 || name == "":
		return args
	case kind == policy.TargetEndpoint || kind == policy.TargetAddress:
		return []string{"health", name}
	}
	return []string{kind, name}
}

// runGet prints the resource that args name. names lists the valid kinds, for errors.
func runGet(cmd *cobra.Command, g *cmdutil.GlobalFlags, args, names []string, records api.ListRRsetsParams, health api.ListHealthParams, limit int, period time.Duration) error {
	if g.Output == "hcl" && len(args) == 1 && args[0] == "config" {
		return printConfigHCL(cmd, *g)
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	switch {
	case period != 0:
		return getHealthHistory(cmd, g, conn, args, period)
	case args[0] == "records":
		return getRecords(cmd, g, args[1:], records, limit)
	case args[0] == "latency":
		return getLatency(cmd, g, args[1:], records.After, limit)
	case args[0] == "config" && len(args) == 1:
		return printConfig(cmd, g, conn)
	}

	k, ok := findKind(args[0])
	if k.name == "health" && len(args) == 2 && !strings.ContainsAny(args[1], "/.:") {
		if args, err = narrowHealth(cmd.Context(), g, args[1], &health); err != nil {
			return err
		}
	}

	if health != (api.ListHealthParams{}) {
		if k.name != "health" || len(args) > 1 {
			return fmt.Errorf("--state, --pool, --region and --search only work with get health and no endpoint name; they filter the list of all endpoints, as in meridian get health --pool NAME")
		}
		k.items = "matching servers"
		k.list = func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) {
			return c.ListHealth(ctx, &health)
		}
	}

	if k.name == "health" && len(args) == 2 && cmdutil.LooksLikeHost(args[1]) {
		return getServerHealth(cmd, g, conn, args[1])
	}
	if !ok {
		return unknownKind(args, names)
	}

	if err := k.fetchAndPrint(cmd, g, conn, args[1:]); err != nil {
		return err
	}
	noteDrainedAndDown(cmd, g, conn, health)
	return nil
}

// unknownKind returns the error for arguments that name none of the kinds.
func unknownKind(args, kinds []string) error {
	return fmt.Errorf("cannot get %q; the kinds are %s\nTo see one object by its name, run meridian describe NAME", strings.Join(args, " "), strings.Join(kinds, ", "))
}

// narrowHealth returns the arguments of get health for a name alone. A pool or a region goes into the filter instead.
func narrowHealth(ctx context.Context, g *cmdutil.GlobalFlags, text string, filter *api.ListHealthParams) ([]string, error) {
	target, err := g.ResolveTarget(ctx, text, cmdutil.Kinds{policy.TargetEndpoint, policy.TargetPool, policy.TargetRegion})
	switch kind, name, _ := strings.Cut(target, "/"); {
	case kind == policy.TargetPool && filter.Pool == "":
		filter.Pool = name
	case kind == policy.TargetRegion && filter.Region == "":
		filter.Region = name
	default:
		return []string{"health", name}, err
	}
	return []string{"health"}, nil
}

// findKind finds a resource kind by its plural or singular name.
func findKind(name string) (k resourceKind, ok bool) {
	if name == "drain" || name == "drains" {
		name = "controls"
	}

	for _, k := range getKinds {
		if name == k.name || name+"s" == k.name || strings.TrimSuffix(name, "y")+"ies" == k.name {
			return k, true
		}
	}
	return k, false
}

// printConfig prints the configuration document as YAML, or as JSON with -o json.
func printConfig(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection) error {
	media, format := mediaYAML, document.YAML
	if g.Output == "json" {
		media, format = "application/json", document.JSON
	}

	r, err := cmdutil.ReadResponse(conn.GetConfig(cmd.Context(), cmdutil.WithHeader("Accept", media)))
	if err != nil {
		return err
	}

	_, err = cmdutil.UnescapedWriter(cmd.OutOrStdout()).Write(document.EscapeInvisible(r.Body, format)) // no response may control the terminal
	return err
}

// fetchAndPrint prints all objects of the kind, or only the first in names.
func (k resourceKind) fetchAndPrint(
	cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, names []string,
) error {
	out := cmd.OutOrStdout()
	call := func() (*http.Response, error) { return k.list(conn, cmd.Context()) }
	if len(names) > 0 {
		if k.get == nil {
			return fmt.Errorf("%s can only be listed, not fetched one at a time by name; run the command again without the name", k.name)
		}
		call = func() (*http.Response, error) { return k.get(conn, cmd.Context(), names[0]) }
	}

	r, err := cmdutil.ReadResponse(call())
	if cmdutil.IsErrorKind(err, "not-found") && len(names) > 0 {
		return k.withAvailableNames(cmd.Context(), conn, err)
	}
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	items := []json.RawMessage{r.DisplayBody()}
	if len(names) == 0 {
		var list struct{ Items []json.RawMessage }
		if err := json.Unmarshal(r.DisplayBody(), &list); err != nil {
			return err
		}
		items = list.Items
	}

	if k.rowsAt != nil {
		k.rows = k.rowsAt(cmdutil.FetchLevel(cmd.Context(), conn))
	}

	rows, err := k.rows(items)
	if err != nil {
		return fmt.Errorf("cannot parse the response (the node may run a different version): %w", err)
	}
	if len(rows) == 0 {
		fmt.Fprintf(out, "There are no %s.\n", cmp.Or(k.items, k.name))
		return nil
	}

	k.heading = k.withoutIdleColumn(rows)
	heading := k.addHealthColumn(cmd.Context(), conn, addOwnerColumn(k.heading, rows, ownersOf(items)), rows, items)
	cmdutil.PrintTableWithin(out, max(k.minWidth, cmdutil.LineWidth(out)), heading, rows)
	switch {
	case len(names) > 0 && k.detail != nil:
		return k.detail(out, r.DisplayBody())
	case len(names) == 0 && k.footer != nil:
		return k.footer(out, items)
	}
	return nil
}

// withoutIdleColumn drops the last cell of each row if all of them are the default, and returns the heading that fits.
func (k resourceKind) withoutIdleColumn(rows [][]string) []string {
	last := len(k.heading) - 1
	if k.defaultLastCell == "" || slices.ContainsFunc(rows, func(row []string) bool { return row[last] != k.defaultLastCell }) {
		return k.heading
	}

	for i := range rows {
		rows[i] = rows[i][:last]
	}
	return k.heading[:last]
}

// withAvailableNames appends the names of the existing objects to a not-found error, unless it already lists them.
func (k resourceKind) withAvailableNames(ctx context.Context, conn *cmdutil.Connection, err error) error {
	if strings.Contains(err.Error(), ";") {
		return err
	}
	var names []string
	for _, n := range cmdutil.ListedNames(k.list)(ctx, conn) {
		name, _, _ := strings.Cut(n, "\t")
		names = append(names, name)
	}
	return fmt.Errorf("%w; available: %s", err, cmp.Or(cmdutil.ShortList(names), "none"))
}

// rowPerItem returns a resourceKind.rows function that decodes each item as a T and formats it with row.
func rowPerItem[T any](row func(T) []string) func([]json.RawMessage) ([][]string, error) {
	return func(items []json.RawMessage) ([][]string, error) {
		var rows [][]string
		for _, item := range items {
			var v T
			if err := json.Unmarshal(item, &v); err != nil {
				return nil, err
			}
			rows = append(rows, row(v))
		}
		return rows, nil
	}
}

func printPoolEndpoints(w io.Writer, body []byte) error {
	var p policy.Pool
	if err := json.Unmarshal(body, &p); err != nil {
		return err
	}

	var rows [][]string
	var owners []string
	for i := range p.Endpoints {
		e := &p.Endpoints[i]
		owners = append(owners, policy.OwnerName(e.Owner))
		var addresses []string
		for _, a := range e.Addrs() {
			addresses = append(addresses, a.String())
		}

		if e.Hostname != "" {
			addresses = append(addresses, e.Hostname.String())
		}

		addresses = append(addresses, slices.Sorted(maps.Keys(e.Records))...)
		rows = append(rows, []string{e.Name, strings.Join(addresses, ","), cmdutil.OrDash(e.RegionOr(&p)), cmdutil.OrDash(e.AZ), strconv.Itoa(e.WeightOr1())})
	}

	fmt.Fprintln(w)
	cmdutil.PrintTable(w, addOwnerColumn([]string{"ENDPOINT", "ADDRESS", "REGION", "AZ", "WEIGHT"}, rows, owners), rows)
	return nil
}

// completeGet completes the kind and name arguments of get.
func completeGet(g *cmdutil.GlobalFlags, kinds []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return cmdutil.FilterByPrefix(slices.Clone(kinds), prefix), cobra.ShellCompDirectiveNoFileComp
		}

		from := kindNames(args[0])
		if args[0] == "records" {
			from = cmdutil.ZoneNames
		}
		if k, ok := findKind(args[0]); len(args) > 1 || (ok && k.get == nil) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return cmdutil.FilterByPrefix(g.Completions(cmd.Context(), from), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}
