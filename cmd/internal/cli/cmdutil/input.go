package cmdutil

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

// ReadFile reads a file, or standard input for "-".
func ReadFile(c *cobra.Command, file string) ([]byte, error) {
	switch file {
	case "":
		return nil, errors.New("no document given: use -f FILE, or -f - for standard input")
	case "-":
		return io.ReadAll(c.InOrStdin())
	}
	return os.ReadFile(file)
}

// ReadText is like ReadFile, but converts the text with [textfile.Decode].
func ReadText(c *cobra.Command, file string) ([]byte, error) {
	data, err := ReadFile(c, file)
	if err != nil {
		return nil, err
	}

	if file == "-" {
		file = "standard input"
	}
	return textfile.Decode(data, file)
}

// ReadTextFile returns the text of a file, converted with [textfile.Decode].
func ReadTextFile(file string) (string, error) {
	data, err := os.ReadFile(file)
	if err == nil {
		data, err = textfile.Decode(data, file)
	}
	return string(data), err
}

// PromptHidden reads a line from the terminal without echoing it. Standard input must be a terminal.
func PromptHidden(cmd *cobra.Command, what string) (string, error) {
	fmt.Fprint(cmd.ErrOrStderr(), what+": ")
	b, err := term.ReadPassword(int(cmd.InOrStdin().(*os.File).Fd())) // the caller has checked that it is a terminal
	fmt.Fprintln(cmd.ErrOrStderr())
	return string(b), err
}

// ReadPassword prompts for a password twice on a terminal. Otherwise it reads the first line of standard input.
func ReadPassword(cmd *cobra.Command, what string) (string, error) {
	if IsTerminal(cmd.InOrStdin()) {
		return promptTwice(cmd, what)
	}

	in, err := textfile.NewReader(cmd.InOrStdin())
	if err != nil {
		return "", fmt.Errorf("standard input: %w", err)
	}

	password, err := readPasswordLine(in)
	if err == nil && len(password) <= policy.MaxPassword && !utf8.ValidString(password) { // a longer one may have been cut
		return "", errors.New("the password on standard input is not UTF-8 text; convert it, or run this in a terminal")
	}
	return password, err
}

// readPasswordLine returns the first line of standard input, which must not be empty.
func readPasswordLine(in io.Reader) (string, error) {
	data, err := io.ReadAll(io.LimitReader(in, policy.MaxPassword+2))
	line, _, _ := strings.Cut(string(data), "\n")
	line = strings.TrimSuffix(line, "\r")
	if err == nil && line == "" {
		err = errors.New("there is no password on standard input; pipe it in, or run this in a terminal")
	}
	return line, err
}

// promptTwice reads a hidden value from the terminal, and has it repeated.
func promptTwice(cmd *cobra.Command, what string) (string, error) {
	var got [2]string
	for i, prompt := range []string{what, "Repeat to confirm"} {
		var err error
		if got[i], err = PromptHidden(cmd, prompt); err != nil {
			return "", err
		}
	}

	if got[0] != got[1] {
		return "", errors.New("the two values that you typed do not match; nothing was changed")
	}
	return got[0], nil
}

// ErrEmptySecret is returned by ReadSecretValue for a file or pipe without a value.
var ErrEmptySecret = errors.New("the value is empty; give it on standard input, or with --file")

// ReadSecretValue reads a secret from a file or standard input, without trailing newlines. On a terminal, the input is
// hidden.
func ReadSecretValue(cmd *cobra.Command, file string) (string, error) {
	if f, ok := cmd.InOrStdin().(*os.File); ok && file == "-" && IsTerminal(f) {
		fmt.Fprint(cmd.ErrOrStderr(), "Value (not shown): ")
		value, err := term.ReadPassword(int(f.Fd()))
		fmt.Fprintln(cmd.ErrOrStderr())
		return string(value), err
	}

	text, err := ReadText(cmd, file)
	value := strings.TrimRight(string(text), "\r\n")
	if err == nil && !utf8.ValidString(value) {
		return "", errors.New("the value must be UTF-8 text; convert certificates and keys to PEM with openssl x509 or openssl pkcs12 -nodes")
	}
	if err == nil && value == "" {
		return "", ErrEmptySecret
	}
	return value, err
}
