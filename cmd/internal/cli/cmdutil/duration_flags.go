package cmdutil

import (
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"
)

// durationFlagNames lists the flags that take a duration, in every command that has them.
var durationFlagNames = []string{
	"check-every", "every", "expires-in", "for", "history", "hold", "in", "key-ttl", "ksk-lifetime", "leave-timeout", "margin", "max-age",
	"max-wait", "over", "rto", "since", "timeout", "validity", "watch", "zsk-lifetime",
}

// flagValue is the value of a command-line flag.
type flagValue interface {
	Set(string) error
	String() string
	Type() string
}

// secondsByDefault wraps the value of a duration flag, so that a number without a unit means seconds.
type secondsByDefault struct {
	flagValue
	seconds uint64 // the number, if it had no unit; otherwise 0
}

func (v *secondsByDefault) Set(text string) error {
	v.seconds = bareSeconds(text)
	if v.seconds > 0 {
		text += "s"
	}
	return v.flagValue.Set(text)
}

// bareSeconds returns the value of a whole number without a unit, and 0 for any other text.
func bareSeconds(text string) uint64 {
	if n, err := strconv.ParseUint(text, 10, 32); err == nil {
		return n
	}
	return 0
}

// wrapDurationFlags makes a command's duration flags read a number without a unit as seconds.
func wrapDurationFlags(c *cobra.Command) {
	for _, name := range durationFlagNames {
		f := c.Flags().Lookup(name)
		if f == nil || f.Value.Type() == "bool" || (name == "since" && c.Name() != "residual") { // elsewhere, a number may be a year
			continue
		}
		f.Value = &secondsByDefault{flagValue: f.Value}
	}
}

// noteBareDurations says how each duration without a unit was read, because --for 30 is often meant as minutes.
func noteBareDurations(cmd *cobra.Command) {
	for _, name := range durationFlagNames {
		f := cmd.Flags().Lookup(name)
		if f == nil {
			continue
		}

		if v, ok := f.Value.(*secondsByDefault); ok && v.seconds > 0 {
			read := CountText(int(v.seconds), "second")
			if v.seconds >= 60 {
				read += fmt.Sprintf(" (%v)", time.Duration(v.seconds)*time.Second)
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "note: --%s %d has no unit, so it was read as %s. For minutes or hours, write %[2]dm or %[2]dh.\n", name, v.seconds, read)
		}
	}
}
