package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// pastePause is the silence after which a paste is taken to be complete.
const pastePause = 300 * time.Millisecond

// The keys that a terminal in raw mode leaves to the program.
const (
	keyInterrupt = 0x03
	keyEnd       = 0x04
	keyClear     = 0x15
	keyDelete    = 0x7f
)

// askToken reads the token from the terminal without showing it. It consumes all that is pasted, because the rest
// would go to the shell and its history.
func (m *machine) askToken() (joinToken, error) {
	in, out := m.terminal(), m.cmd.ErrOrStderr()
	before, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return joinToken{}, fmt.Errorf("cannot read the join token: %w", err)
	}
	defer m.say("")
	defer term.Restore(int(in.Fd()), before)

	fmt.Fprint(out, "Paste the join token from meridian init (it is not shown): ")
	return collectToken(out, func() ([]byte, error) { return readEntry(in, func() bool { return awaitInput(in) }) })
}

// collectToken joins entries until they make a token, or an empty one follows a part of a token.
func collectToken(out io.Writer, next func() ([]byte, error)) (joinToken, error) {
	var input []byte
	for {
		entry, readErr := next()
		if readErr != nil && !errors.Is(readErr, io.EOF) {
			return joinToken{}, fmt.Errorf("cannot read the join token: %w", readErr)
		}

		entry = bytes.TrimSpace(entry)
		input = append(input, entry...)
		token, err := parseToken(input)
		if readErr != nil || token.Secret != "" || (err != nil && len(entry) == 0) {
			return token, err
		}

		if err != nil {
			fmt.Fprint(out, "\r\nThe token is incomplete. Paste the rest, or press Enter to give up: ")
		}
	}
}

// readEntry reads from a terminal in raw mode, up to the end of a line after which more reports false.
func readEntry(in io.Reader, more func() bool) (entry []byte, _ error) {
	var key [1]byte
	for len(entry) < maxTokenInput {
		if _, err := io.ReadFull(in, key[:]); err != nil {
			return entry, err
		}

		switch key[0] {
		case keyInterrupt:
			return nil, errors.New("interrupted")
		case keyEnd:
			return entry, io.EOF
		case keyClear:
			entry = nil
		case keyDelete, '\b':
			entry = entry[:max(0, len(entry)-1)]
		case '\r', '\n':
			if !more() {
				return entry, nil
			}
		default:
			entry = append(entry, key[0])
		}
	}
	return nil, errors.New("it is too long")
}

// awaitInput reports whether a terminal has input within pastePause.
func awaitInput(in *os.File) bool {
	for {
		var set unix.FdSet
		set.Set(int(in.Fd()))
		timeout := unix.NsecToTimeval(pastePause.Nanoseconds())

		n, err := unix.Select(int(in.Fd())+1, &set, nil, nil, &timeout)
		if !errors.Is(err, unix.EINTR) {
			return n > 0
		}
	}
}
