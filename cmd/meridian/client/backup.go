package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
	"github.com/meridian-gtm/meridian/policy/backup"
	"github.com/meridian-gtm/meridian/web/api"
)

// passphraseSource holds the flags that select where the passphrase of a backup comes from. The passphrase itself is
// never an argument, because arguments appear in process lists.
type passphraseSource struct {
	file   string
	prompt bool
}

const passphraseVariable = "MERIDIAN_PASSPHRASE"

func (p *passphraseSource) addFileFlag(c *cobra.Command) {
	c.Flags().StringVar(&p.file, "passphrase-file", "", "read the backup's passphrase from this file (or set "+passphraseVariable+")")
	_ = c.MarkFlagFilename("passphrase-file") // fails only for an unknown flag
}

// read returns the passphrase from the file, a prompt or the environment, or "" if none was given.
func (p *passphraseSource) read(cmd *cobra.Command) (string, error) {
	secret, from := os.Getenv(passphraseVariable), passphraseVariable
	switch {
	case p.file != "":
		text, err := os.ReadFile(p.file)
		if err != nil {
			return "", err
		}
		secret, from = strings.TrimRight(string(text), "\r\n"), p.file
		if strings.HasPrefix(secret, "\ufeff") { // kept, because existing backups may have been made with it
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s starts with a byte order mark, which counts as part of the passphrase\n", p.file)
		}
	case p.prompt:
		var err error
		if secret, err = readPassword(cmd, "Backup passphrase"); err != nil {
			return "", err
		}
		from = "your input"
	}

	switch {
	case secret == "" && (p.file != "" || p.prompt): // the backup would silently have no passphrase
		return "", fmt.Errorf("there is no passphrase in %s", from)
	case strings.ContainsFunc(secret, unicode.IsControl):
		return "", fmt.Errorf("the passphrase in %s must be a single line of text", from)
	}
	return secret, nil
}

func backupCommand(g *globalFlags) *cobra.Command {
	var p passphraseSource
	var history bool
	c := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up the cluster to a file",
		Long: `Back up the configuration document, zones, controls, tokens, users and secrets. Use
meridian restore to load the file into this cluster or another one.

A backup needs no leader, so you can take one from any surviving node.

By default, secrets are encrypted with the cluster's key and only this cluster can read
them. Set a passphrase to restore them anywhere.

FILE appears only once the backup is complete. Use - for standard output.

To have a node take a backup every day, run meridian schedule-backups on it.`,
		Example: `  meridian backup meridian.backup --passphrase-file passphrase
  meridian backup "meridian-$(date +%F).backup" --history
  meridian backup - | ssh backup.example.net 'cat > meridian.backup'`,
		Args: exactlyOneArg("FILE", "the path to write the backup to, or - for standard output"),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}

			params := &api.CreateBackupParams{History: history}
			if params.XPassphrase, err = p.read(cmd); err != nil {
				return err
			}

			if args[0] == "-" {
				if isTerminal(cmd.OutOrStdout()) {
					return errors.New("cannot write a backup to a terminal: give a file name or redirect standard output")
				}
				return conn.downloadBackup(cmd.Context(), cmd.ErrOrStderr(), params, unescapedWriter(cmd.OutOrStdout()))
			}

			h, numBytes, err := conn.backupToFile(cmd, params, args[0])
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.printStructuredValue(out, h); done || err != nil {
				return err
			}

			fmt.Fprintf(out, "Wrote %s: %s in %s, %s, %s; %s.\n", args[0], countText(h.Records, "record"), countText(h.Zones, "zone"), countText(h.Services, "service"), countText(h.Secrets, "secret"), formatSize(numBytes))
			if h.Lock == nil {
				fmt.Fprintln(out, "warning: only this cluster can decrypt the backup's secrets, passwords, and DNSSEC, TSIG and join keys; use --passphrase-file to restore them elsewhere")
			}
			return nil
		},
	}

	p.addFileFlag(c)
	c.Flags().BoolVar(&p.prompt, "passphrase", false, "prompt for a passphrase")
	c.Flags().BoolVar(&history, "history", false, "include the audit log and revision history")
	return c
}

// downloadBackup streams a new backup from a node to out, and shows progress on errs.
func (c *apiClient) downloadBackup(ctx context.Context, errs io.Writer, params *api.CreateBackupParams, out io.Writer) error {
	c.extendTimeout(ctx, time.Minute)
	res, err := c.CreateBackup(ctx, params)
	if err == nil && res.StatusCode >= 300 {
		_, err = readResponse(res, nil)
	}
	if err != nil {
		return err
	}
	defer res.Body.Close()

	p, stop := startProgress(errs, func(numBytes int64, _ int) string { return formatSize(numBytes) + " received" })
	defer stop()
	if _, err = io.Copy(io.MultiWriter(out, p), res.Body); err != nil {
		err = fmt.Errorf("the backup download was interrupted: %w", err)
	}
	return err
}

// backupToFile downloads and verifies a backup, then renames it to file, so a partial backup never appears there. It
// returns the backup's header and size in bytes.
func (c *apiClient) backupToFile(cmd *cobra.Command, params *api.CreateBackupParams, file string) (h backup.Header, numBytes int64, err error) {
	if err := checkBackupDestination(file); err != nil {
		return h, 0, err
	}

	created := false
	err = atomicfile.Write(file, atomicfile.Options{Temp: "." + filepath.Base(file) + ".*", Unique: true}, func(f *os.File) (err error) {
		created = true
		ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM) // remove the temporary file on interrupt
		defer stop()
		if err = c.downloadBackup(ctx, cmd.ErrOrStderr(), params, f); err == nil {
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
