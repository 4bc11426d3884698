package cli

import (
	"fmt"
	"io"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func versionCommand(g *cmdutil.GlobalFlags, version, commit string) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Show the version and the source of the built-in geographic data",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out := cmd.OutOrStdout()
			if g.Output != "table" {
				return writeVersion(out, g, version, commit)
			}

			full := version
			if commit != "" {
				full += " (" + commit + ")"
			}

			fmt.Fprintf(out, "meridian %s, %s %s/%s\n", full, runtime.Version(), runtime.GOOS, runtime.GOARCH)
			t, err := geo.Embedded()
			if err != nil {
				return err
			}

			s := t.Source()
			fmt.Fprintf(out, "geographic data: %s of %s, %d networks\n%s, %s (CC BY 4.0); locations: GeoNames, https://www.geonames.org (CC BY 4.0)\n",
				s.Name, s.Built.Format("2006-01-02"), s.Networks, s.Attribution, s.Link)
			return nil
		},
	}
}

// writeVersion prints the version information as JSON or YAML.
func writeVersion(w io.Writer, g *cmdutil.GlobalFlags, version, commit string) error {
	t, err := geo.Embedded()
	if err != nil {
		return err
	}

	s := t.Source()
	_, err = g.PrintStructuredValue(w, map[string]any{
		"version": version, "commit": commit, "featureLevel": feature.Latest, "go": runtime.Version(), "platform": runtime.GOOS + "/" + runtime.GOARCH,
		"geo": map[string]any{"name": s.Name, "built": s.Built.Format("2006-01-02"), "networks": s.Networks, "attribution": s.Attribution, "link": s.Link},
	})
	return err
}
