package client

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/units"
)

// trimEach trims the spaces around each item of a list flag that was typed as "a, b".
func trimEach(list []string) (out []string) {
	for _, item := range list {
		out = append(out, strings.TrimSpace(item))
	}
	return out
}

// durationFlag is a flag value that parses durations as configuration documents do, so it also accepts days.
type durationFlag time.Duration

func (d *durationFlag) Set(text string) error {
	return (*units.Duration)(d).UnmarshalText([]byte(text))
}

func (d *durationFlag) Type() string { return "duration" }

func (d *durationFlag) String() string {
	if *d == 0 {
		return "0" // help leaves this default out
	}
	return time.Duration(*d).String()
}

// exactlyOneArg returns a validator that requires one argument. Its error gives the argument's name and the hint what.
func exactlyOneArg(name, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return fmt.Errorf("%s needs exactly one %s (%s) but got %d; see %s --help", cmd.CommandPath(), name, what, len(args), cmd.CommandPath())
		}
		return nil
	}
}

// nameAndTypeArgs validates arguments of the form NAME [TYPE].
func nameAndTypeArgs(cmd *cobra.Command, args []string) error {
	if len(args) < 1 || len(args) > 2 {
		return fmt.Errorf("%s takes a name and an optional record type, for example: %s www.example.com AAAA", cmd.CommandPath(), cmd.CommandPath())
	}
	return nil
}
