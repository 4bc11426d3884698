package clustercmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/web/api"
)

// passphraseReminder follows a backup that has the cluster's passphrase.
const passphraseReminder = "To restore it after the loss of all nodes, you need the passphrase from: meridian cluster show-passphrase"

func backupCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var p cmdutil.PassphraseSource
	var history bool
	c := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up the cluster to a file",
		Long: `Back up the configuration document, zones, drains, shares, forced states, tokens, users
and secrets. Use meridian restore to load the file into this cluster or another one.

A backup needs no leader, so you can take one from any surviving node.

Secrets and keys are encrypted with the cluster's backup passphrase, unless you give another.
A new cluster needs it, so keep a copy: see meridian cluster show-passphrase.

FILE appears only once the backup is complete. Use - for standard output.

Every voter also takes a backup each day, in its data directory.`,
		Example: `  meridian backup meridian.backup
  meridian backup "meridian-$(date +%F).backup" --history --passphrase-file passphrase
  meridian backup - | ssh backup.example.net 'cat > meridian.backup'`,
		Args: cmdutil.ExactlyOneArg("FILE", "the path to write the backup to, or - for standard output"),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			params := &api.CreateBackupParams{History: history}
			if params.XPassphrase, err = p.Read(cmd); err != nil {
				return err
			}

			if args[0] == "-" {
				if cmdutil.IsTerminal(cmd.OutOrStdout()) {
					return errors.New("cannot write a backup to a terminal: give a file name or redirect standard output")
				}

				err := downloadBackup(cmd.Context(), conn, cmd.ErrOrStderr(), params, checkPortable, cmdutil.UnescapedWriter(cmd.OutOrStdout()))
				if err == nil && params.XPassphrase == "" {
					fmt.Fprintln(cmd.ErrOrStderr(), passphraseReminder)
				}
				return err
			}

			h, numBytes, err := backupToFile(cmd, conn, params, checkPortable, args[0])
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.PrintStructuredValue(out, h); done || err != nil {
				return err
			}

			fmt.Fprintf(out, "Wrote %s: %s in %s, %s, %s; %s.\n", args[0], cmdutil.CountText(h.Records, "record"), cmdutil.CountText(h.Zones, "zone"), cmdutil.CountText(h.Services, "service"), cmdutil.CountText(h.Secrets, "secret"), formatSize(numBytes))
			if h.ClusterPassphrase {
				fmt.Fprintln(out, passphraseReminder)
			}
			return nil
		},
	}

	p.AddFileFlag(c)
	c.Flags().BoolVar(&p.Prompt, "passphrase", false, "prompt for a passphrase")
	c.Flags().BoolVar(&history, "history", false, "include the audit log and revision history")
	return c
}

// downloadBackup streams a new backup from a node to out, and shows progress on errs. It writes nothing unless accept
// takes the header.
func downloadBackup(ctx context.Context, conn *cmdutil.Connection, errs io.Writer, params *api.CreateBackupParams, accept func(backup.Header) error, out io.Writer) error {
	conn.ExtendTimeout(ctx, time.Minute)
	res, err := conn.CreateBackup(ctx, params)
	if err == nil && res.StatusCode >= 300 {
		_, err = cmdutil.ReadResponse(res, nil)
	}
	if err != nil {
		return err
	}
	defer res.Body.Close()

	var start bytes.Buffer
	h, err := backup.ReadHeader(io.TeeReader(res.Body, &start))
	if err != nil {
		return fmt.Errorf("the backup download was interrupted: %w", err)
	}
	if err := accept(h); err != nil {
		return err
	}

	p, stop := cmdutil.StartProgress(errs, func(numBytes int64, _ int) string { return formatSize(numBytes) + " received" })
	defer stop()
	if _, err = io.Copy(io.MultiWriter(out, p), io.MultiReader(&start, res.Body)); err != nil {
		err = fmt.Errorf("the backup download was interrupted: %w", err)
	}
	return err
}

// backupToFile downloads and verifies a backup, then renames it to file, so a partial backup never appears there. It
// returns the backup's header and size in bytes.
func backupToFile(cmd *cobra.Command, conn *cmdutil.Connection, params *api.CreateBackupParams, accept func(backup.Header) error, file string) (h backup.Header, numBytes int64, err error) {
	if err := checkBackupDestination(file); err != nil {
		return h, 0, err
	}

	created := false
	err = atomicfile.Write(file, atomicfile.Options{Temp: "." + filepath.Base(file) + ".*", Unique: true}, func(f *os.File) (err error) {
		created = true
		ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM) // remove the temporary file on interrupt
		defer stop()
		if err = downloadBackup(ctx, conn, cmd.ErrOrStderr(), params, accept, f); err == nil {
			err = f.Sync()
		}
		if err == nil {
			numBytes, err = f.Seek(0, io.SeekCurrent)
		}
		if err == nil {
			_, err = f.Seek(0, io.SeekStart)
		}
		if err == nil {
			h, err = backup.Check(f)
		}
		if err == nil {
			localadmin.GiveToInvoker(f)
		}

		return err
	})

	if !created {
		if failed := new(fs.PathError); errors.As(err, &failed) { // hide the temporary file's name, which the user never chose
			err = failed.Err
		}
		return h, 0, fmt.Errorf("cannot write to directory %s: %w", filepath.Dir(file), err)
	}
	return h, numBytes, err
}

// checkBackupDestination returns an error unless file is missing, empty or an earlier backup, so that a mistyped name
// cannot destroy another file.
func checkBackupDestination(file string) error {
	if file == "" {
		return errors.New("the file name is empty")
	}

	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.IsDir():
		return fmt.Errorf("%s is a directory; give a file name", file)
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file; use - for standard output", file)
	case info.Size() == 0:
		return nil
	}

	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	if _, err := backup.ReadHeader(f); err != nil {
		return fmt.Errorf("%s already exists and is not a backup; choose another file name", file)
	}
	return nil
}

// formatSize formats a number of bytes, as in "1.5 MiB".
func formatSize(numBytes int64) string {
	switch {
	case numBytes >= 10<<20:
		return fmt.Sprintf("%d MiB", numBytes>>20)
	case numBytes >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(numBytes)/(1<<20))
	case numBytes >= 1<<10:
		return fmt.Sprintf("%d KiB", numBytes>>10)
	}
	return fmt.Sprintf("%d bytes", numBytes)
}
