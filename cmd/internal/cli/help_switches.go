package cli

import "github.com/spf13/pflag"

// A plainSwitch hides the IsBoolFlag method of a flag's value. pflag prints "[=true|false]" after the name of each flag
// that has that method.
type plainSwitch struct{ pflag.Value }

// shortenSwitches makes the help show each Boolean flag by its name alone. It does not affect parsing.
func shortenSwitches(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "bool" {
			f.Value = plainSwitch{f.Value}
		}
	})
}
