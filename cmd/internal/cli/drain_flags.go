package cli

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// defaultUntilBelow is the share of a server's traffic that may remain, unless the user gives another.
const defaultUntilBelow = "1%"

var errLocalWait = errors.New("a break-glass drain holds on one node only, so nothing can tell when its clients have left; leave out --wait, --until-below, --require-safe, --floor and --timeout")

// waitFlags holds the flags that say how meridian drain waits.
type waitFlags struct {
	always, never, requireSafe bool
	untilBelow, timeout        string
	floor                      float64
}

func (f *waitFlags) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&f.never, "no-wait", false, "return at once, although clients may remain")
	c.Flags().BoolVar(&f.always, "wait", false, "wait even where the command would return at once")
	c.Flags().StringVar(&f.untilBelow, "until-below", "", "wait until every server is measured to have less than this share of its traffic, such as 5%")
	c.Flags().BoolVar(&f.requireSafe, "require-safe", false, "exit with 0 only once measurements show that TARGET is safe to power off")
	c.Flags().Float64Var(&f.floor, "floor", 0, "also accept this rate from a log or load, in its own unit, such as 0.5 requests/s")
	c.Flags().StringVar(&f.timeout, "timeout", "", "stop waiting after this long, such as 15m, and exit with 1 (default: 10m after the TTL window)")
}

// asked reports whether a flag asks for a wait.
func (f *waitFlags) asked() bool { return f.always || f.requireSafe || f.untilBelow != "" }

// limited reports whether a flag sets a limit, which means nothing without a wait.
func (f *waitFlags) limited() bool { return f.floor != 0 || f.timeout != "" }

// waitPlan returns what the flags of a drain say to wait for, or nil if they forbid waiting.
func (f *controlFlags) waitPlan() (*drainWait, error) {
	flags := &f.wait
	returnsAtOnce := !flags.asked() && (f.delay != "" || f.at != "" || f.over != "" || len(f.steps) > 0 || f.body.GiveWay)

	switch {
	case flags.never && (flags.asked() || flags.limited()):
		return nil, errors.New("--no-wait cannot be used with --wait, --until-below, --require-safe, --floor or --timeout; leave out one side")
	case flags.never:
		return nil, nil
	case f.breakGlass.Enabled && (flags.asked() || flags.limited()):
		return nil, errLocalWait
	case returnsAtOnce && flags.limited():
		return nil, errors.New("--timeout and --floor need a wait, but the command returns at once for a scheduled, gradual or give-way drain; add --wait")
	case flags.requireSafe && f.body.GiveWay:
		return nil, errors.New("--require-safe cannot be used with --give-way: clients can return at any time, so such a drain is never safe")
	case feed.CheckLoad(flags.floor) != nil:
		return nil, fmt.Errorf("--floor %v is not a rate of 0 or more, such as 0.5", flags.floor)
	}

	w := &drainWait{
		percentage: cmp.Or(flags.untilBelow, defaultUntilBelow), floor: flags.floor, requireSafe: flags.requireSafe,
		asked: flags.asked(), measureAll: flags.requireSafe || flags.untilBelow != "", acceptsOutage: f.body.Force && !flags.requireSafe,
	}

	var ok bool
	if w.below, ok = tail.ParseShare(w.percentage); !ok {
		return nil, fmt.Errorf("--until-below %q is not a percentage above 0 and below 100, such as 1%%", flags.untilBelow)
	}

	var timeout units.Duration
	if flags.timeout != "" && (timeout.UnmarshalText([]byte(flags.timeout)) != nil || timeout <= 0) {
		return nil, fmt.Errorf("--timeout %q is not a positive duration, such as 15m", flags.timeout)
	}

	w.timeout = time.Duration(timeout)
	return w, nil
}
