package cli

import "github.com/spf13/cobra"

// recordFlags holds the flags that let a change to the configuration edit zones in the same revision.
type recordFlags struct{ replace, keep bool }

// add adds --replace-records and --keep-records to c.
func (f *recordFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.replace, "replace-records", false, "delete the records that a service answers in place of, in the same revision")
	f.addKeep(c)
}

// addKeep adds only --keep-records to c.
func (f *recordFlags) addKeep(c *cobra.Command) {
	c.Flags().BoolVar(&f.keep, "keep-records", false, "keep the current answers of a deleted service as records in its zone")
}

// trueOrNil returns the value of an optional parameter.
func trueOrNil(set bool) *bool {
	if !set {
		return nil
	}
	return &set
}
