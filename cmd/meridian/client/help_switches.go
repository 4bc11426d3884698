package client

import "github.com/spf13/pflag"

// A plainSwitch is a Boolean flag's value without its IsBoolFlag method, which makes pflag print "[=true|false]" after
// the flag's name.
type plainSwitch struct{ pflag.Value }

// shortenSwitches makes the help show each Boolean flag by its name alone. They are parsed as before.
func shortenSwitches(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "bool" {
			f.Value = plainSwitch{f.Value}
		}
	})
}
