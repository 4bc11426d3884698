package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/web/api"
)

func debugCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var seconds int
	c := &cobra.Command{
		Use:   "debug [FILE]",
		Short: "Save a node's profiles and status for a bug report",
		Long: `Save one node's CPU and heap profiles, goroutines, status and version in a .tar.gz
archive. Run it while the node is slow or stuck, and attach the archive to your report.
It needs the role admin, but no leader. Use --addr to choose the node.

The archive holds no secrets, tokens, keys or configuration. The status in it shows the
names and addresses of the cluster's members, and the problems that meridian cluster
check lists.

FILE must not exist. The default is meridian-debug-TIME.tar.gz; use - for standard output.`,
		Example: `  meridian debug
  meridian debug ns2.tar.gz --addr https://ns2.example.com:8080 --seconds 30`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file := "meridian-debug-" + time.Now().UTC().Format("20060102-150405") + ".tar.gz"
			if len(args) == 1 {
				file = args[0]
			}
			if seconds < 1 || seconds > 30 {
				return fmt.Errorf("--seconds must be between 1 and 30, not %d", seconds)
			}
			if err := checkDebugDestination(cmd, file); err != nil {
				return err
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			fmt.Fprintf(cmd.ErrOrStderr(), "Profiling the node for %s.\n", cmdutil.CountText(seconds, "second"))
			archive, err := fetchDebugArchive(cmd.Context(), conn, seconds)
			if err != nil {
				return err
			}
			if file == "-" {
				_, err = cmdutil.UnescapedWriter(cmd.OutOrStdout()).Write(archive)
				return err
			}

			if err := atomicfile.WriteBytes(file, atomicfile.Options{Temp: "." + filepath.Base(file) + ".*", Unique: true}, archive); err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			if done, err := g.PrintStructuredValue(out, map[string]any{"file": file, "bytes": len(archive)}); done || err != nil {
				return err
			}
			fmt.Fprintf(out, "Wrote %s: %s.\n", file, formatSize(int64(len(archive))))
			return nil
		},
	}

	c.Flags().IntVar(&seconds, "seconds", 10, "length of the CPU profile, from 1 to 30")
	return c
}

// checkDebugDestination returns an error if the archive cannot or must not go to file, so that nobody waits in vain.
func checkDebugDestination(cmd *cobra.Command, file string) error {
	switch _, err := os.Lstat(file); {
	case file == "-" && cmdutil.IsTerminal(cmd.OutOrStdout()):
		return errors.New("cannot write an archive to a terminal: give a file name or redirect standard output")
	case file == "-":
		return nil
	case file == "":
		return errors.New("the file name is empty")
	case err == nil:
		return fmt.Errorf("%s already exists; choose another file name", file)
	}

	if info, err := os.Stat(filepath.Dir(file)); err != nil || !info.IsDir() {
		return fmt.Errorf("there is no directory %s", filepath.Dir(file))
	}
	return nil
}

// fetchDebugArchive has a node profile itself, and returns the archive.
func fetchDebugArchive(ctx context.Context, conn *cmdutil.Connection, seconds int) ([]byte, error) {
	conn.DisableFailover() // another node's archive would mislead
	conn.ExtendTimeout(ctx, time.Minute)
	res, err := conn.GetDebugArchive(ctx, &api.GetDebugArchiveParams{Seconds: seconds})
	if err == nil && res.StatusCode >= 300 {
		_, err = cmdutil.ReadResponse(res, nil)
	}
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	archive, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, fmt.Errorf("the download was interrupted: %w", err)
	}
	return archive, nil
}
