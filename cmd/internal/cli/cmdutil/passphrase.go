package cmdutil

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// PassphraseSource holds the flags that select where the passphrase of a backup comes from. The passphrase itself is
// never an argument, because arguments appear in process lists.
type PassphraseSource struct {
	file   string
	Prompt bool
}

// PassphraseVariable is the environment variable that may hold the passphrase.
const PassphraseVariable = "MERIDIAN_PASSPHRASE"

// AddFileFlag adds --passphrase-file to a command.
func (p *PassphraseSource) AddFileFlag(c *cobra.Command) {
	c.Flags().StringVar(&p.file, "passphrase-file", "", "read the backup's passphrase from this file (or set "+PassphraseVariable+")")
	_ = c.MarkFlagFilename("passphrase-file") // fails only for an unknown flag
}

// Read returns the passphrase from the file, a prompt or the environment, or "" if none was given.
func (p *PassphraseSource) Read(cmd *cobra.Command) (string, error) {
	text, from := os.Getenv(PassphraseVariable), PassphraseVariable
	var err error
	switch {
	case p.file != "":
		var data []byte
		data, err = os.ReadFile(p.file)
		text, from = string(data), p.file
	case p.Prompt && IsTerminal(cmd.InOrStdin()):
		text, err = promptTwice(cmd, "Backup passphrase")
		from = "your input"
	case p.Prompt:
		text, err = readPasswordLine(cmd.InOrStdin())
		from = "your input"
	}
	if err != nil {
		return "", err
	}

	switch secret, err := backup.ParsePassphrase([]byte(text)); {
	case err != nil:
		return "", fmt.Errorf("cannot use the passphrase in %s: %w", from, err)
	case secret == "" && (p.file != "" || p.Prompt): // the backup would silently get another passphrase
		return "", fmt.Errorf("there is no passphrase in %s", from)
	default:
		return secret, nil
	}
}
