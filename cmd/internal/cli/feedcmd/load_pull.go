package feedcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

// labelPlaceholder matches a label's name in braces.
var labelPlaceholder = regexp.MustCompile(`\{[^{}]*\}`)

// loadPull is one run of meridian load pull.
type loadPull struct {
	prometheus
	query, target string
	every         time.Duration
	once          bool
}

// loadPullCommand returns meridian load pull, which reports the results of a Prometheus query as loads.
func loadPullCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	p := &loadPull{}
	c := &cobra.Command{
		Use:   "pull --prometheus URL --query PROMQL --target TARGET",
		Short: "Keep loads up to date from a Prometheus query",
		Long: `Run a PromQL query at an interval and report each result as a load, until stopped.

TARGET is endpoint/POOL/NAME, pool/NAME, region/NAME or service/NAME. In it, {LABEL} stands
for the value of that label, so one query can serve many targets.

A load expires after three intervals, or 15s if that is longer. A failed query, a partial
result, a missing series and NaN report nothing, so the load becomes unknown and not zero.
The command fails if the first query reports no load. After that it warns and keeps trying.
It follows redirects only within the origin of --prometheus.

Report each server by itself. A sum over a region hides a server whose exporter is dead.`,
		Example: `  meridian load pull --prometheus http://prometheus:9090 --target 'endpoint/{server}' \
    --query 'sum by (server) (rate(haproxy_backend_http_requests_total{proxy="app"}[1m]))'`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.target != "" && !labelPlaceholder.MatchString(p.target) {
				target, err := g.ResolveTarget(cmd.Context(), p.target, loadKinds)
				if err != nil {
					return err
				}
				p.target = target
			}
			if err := p.validate(); err != nil {
				return err
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}
			return p.run(cmd, g, conn)
		},
	}

	p.addFlags(c)
	c.Flags().StringVar(&p.query, "query", "", "PromQL query, in the unit of the targets' capacity (required)")
	c.Flags().StringVar(&p.target, "target", "", "target of each result, such as region/{region} (required)")
	c.Flags().DurationVar(&p.every, "every", 5*time.Second, "time between queries, 1s to 1h")
	c.Flags().BoolVar(&p.once, "once", false, "report once and exit")
	return c
}

// validate checks the flags of meridian load pull.
func (p *loadPull) validate() error {
	if p.server == "" || p.query == "" || p.target == "" {
		return errors.New("--prometheus, --query and --target are required; see meridian load pull --help")
	}
	if err := p.prepare(); err != nil {
		return err
	}
	if p.every < time.Second || p.every > time.Hour {
		return fmt.Errorf("--every must be between 1s and 1h, not %v", p.every)
	}
	return feed.CheckLoadTarget(p.target)
}

// run pulls the loads and prints them, then repeats at each interval until interrupted, unless p.once is set.
func (p *loadPull) run(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	tick := time.NewTicker(p.every)
	defer tick.Stop()

	loads, err := p.pull(ctx, conn)
	if len(loads) == 0 {
		return err
	}

	body, _ := json.Marshal(api.LoadPut{Loads: loads}) // the values are finite
	if done, err := g.PrintStructured(cmd.OutOrStdout(), body); err != nil {
		return err
	} else if !done {
		for _, l := range loads {
			fmt.Fprintf(cmd.OutOrStdout(), "Set %s=%s.\n", l.Target, cmdutil.FormatFloat(l.Value))
		}
	}

	if p.once {
		return err
	}

	for warnings := (warnOnce{out: cmd.ErrOrStderr()}); ctx.Err() == nil; {
		warnings.set("pull", err)
		select {
		case <-ctx.Done():
		case <-tick.C:
			_, err = p.pull(ctx, conn)
		}
	}
	return nil
}

// pull runs the query once and reports its results. It returns the loads that were stored, and why others were not: one
// stray series must not hold back the rest.
func (p *loadPull) pull(ctx context.Context, conn *cmdutil.Connection) (stored []api.LoadValue, _ error) {
	samples, err := p.fetch(ctx, p.query)
	if err != nil {
		return nil, err
	}

	loads, skipped := p.loads(samples)
	for len(loads) > 0 {
		_, err := cmdutil.ReadResponse(conn.PutLoad(ctx, nil, api.LoadPut{Loads: loads}))
		if err == nil {
			break
		}

		sent := slices.Clone(loads)
		if refused, ok := errors.AsType[*cmdutil.APIError](err); ok {
			for _, problem := range refused.Problems {
				var i int
				if _, err := fmt.Sscanf(problem.Pointer, "/loads/%d/", &i); err == nil && i >= 0 && i < len(sent) {
					skipped = append(skipped, sent[i].Target+": "+problem.Message)
					loads = slices.DeleteFunc(loads, func(l api.LoadValue) bool { return l.Target == sent[i].Target })
				}
			}
		}

		if len(loads) == len(sent) {
			return nil, err
		}
	}

	if len(skipped) > 0 {
		return loads, fmt.Errorf("skipped %s of the Prometheus query, which could not be stored as load measurements; the first problem was: %s", cmdutil.CountText(len(skipped), "result"), skipped[0])
	}
	return loads, nil
}

// loads converts the results of the query, and describes those that it cannot use.
func (p *loadPull) loads(samples []promSample) (loads []api.LoadValue, skipped []string) {
	results := map[string]int{}
	for _, s := range samples {
		var err error
		target := labelPlaceholder.ReplaceAllStringFunc(p.target, func(name string) string {
			value := s.Metric[name[1:len(name)-1]]
			if value == "" {
				err = fmt.Errorf("a series in the Prometheus result has no label %s, but --target needs that label's value; make the query return the label, or change --target", name)
			}
			return cmp.Or(value, name)
		})

		text, _ := s.Value[1].(string)
		value, invalid := strconv.ParseFloat(text, 64)
		if err = cmp.Or(err, invalid, feed.CheckLoad(value)); err != nil {
			skipped = append(skipped, target+": "+err.Error())
		} else {
			loads = append(loads, api.LoadValue{Target: target, Value: value, MaxAge: max(3*p.every, 15*time.Second).String()})
		}

		results[target]++
		if results[target] == 2 {
			skipped = append(skipped, target+": several series have this target; combine them with sum by (LABEL)")
		}
	}

	slices.SortFunc(loads, func(a, b api.LoadValue) int { return strings.Compare(a.Target, b.Target) })
	return slices.DeleteFunc(loads, func(l api.LoadValue) bool { return results[l.Target] > 1 }), skipped
}
