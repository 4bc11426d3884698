package cmdutil

import (
	"fmt"
	"os"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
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
	secret, from := os.Getenv(PassphraseVariable), PassphraseVariable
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
	case p.Prompt:
		var err error
		if IsTerminal(cmd.InOrStdin()) {
			secret, err = promptTwice(cmd, "Backup passphrase")
		} else {
			secret, err = readPasswordLine(cmd.InOrStdin()) // not decoded, like a file
		}
		if err != nil {
			return "", err
		}
		from = "your input"
	}

	switch {
	case secret == "" && (p.file != "" || p.Prompt): // the backup would silently have no passphrase
		return "", fmt.Errorf("there is no passphrase in %s", from)
	case strings.ContainsFunc(secret, unicode.IsControl):
		return "", fmt.Errorf("the passphrase in %s must be a single line of text, in UTF-8 and not UTF-16", from)
	}
	return secret, nil
}
