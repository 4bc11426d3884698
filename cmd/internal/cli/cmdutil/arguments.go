package cmdutil

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// TrimEach trims the spaces around each item of a list flag that was typed as "a, b".
func TrimEach(list []string) (out []string) {
	for _, item := range list {
		out = append(out, strings.TrimSpace(item))
	}
	return out
}

// DurationFlag is a flag value that parses durations as configuration documents do, so it also accepts days.
type DurationFlag time.Duration

// Set parses the flag's text.
func (d *DurationFlag) Set(text string) error {
	return (*units.Duration)(d).UnmarshalText([]byte(text))
}

// Type returns the word that help shows after the flag.
func (d *DurationFlag) Type() string { return "duration" }

// String formats the duration.
func (d *DurationFlag) String() string {
	if *d == 0 {
		return "0" // help leaves this default out
	}
	return time.Duration(*d).String()
}

// ExactlyOneArg returns a validator that requires one argument. Its error gives the argument's name and the hint what.
func ExactlyOneArg(name, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return fmt.Errorf("%s needs exactly one %s (%s) but got %d; see %s --help", cmd.CommandPath(), name, what, len(args), cmd.CommandPath())
		}
		return nil
	}
}

// NameAndTypeArgs validates arguments of the form NAME [TYPE].
func NameAndTypeArgs(cmd *cobra.Command, args []string) error {
	if len(args) < 1 || len(args) > 2 {
		return fmt.Errorf("%s takes a name and an optional record type, for example: %s www.example.com AAAA", cmd.CommandPath(), cmd.CommandPath())
	}
	return nil
}
