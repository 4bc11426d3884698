package datadir

import (
	"encoding/hex"
	"errors"
	"os"
	"regexp"
	"strings"
)

var localTokenPattern = regexp.MustCompile(`^(merlocal_[0-9a-f]{64})\n$`)

// LocalToken returns the token that proves access to the directory, replacing it if it is missing or damaged. It lasts
// across restarts, so that a waiting command survives one.
func (d *Dir) LocalToken() (string, error) {
	text, _ := d.Read(LocalTokenFile) // an unreadable one is replaced too
	if match := localTokenPattern.FindSubmatch(text); match != nil {
		return string(match[1]), nil
	}

	token := "merlocal_" + hex.EncodeToString(RandomBytes(32))
	if err := d.Write(LocalTokenFile, []byte(token+"\n")); err != nil {
		return "", err
	}
	return token, nil
}

// AdminToken returns the cluster's first token, or "" if the directory does not have it. It follows no link
// out of the directory, because the caller may be root.
func (d *Dir) AdminToken() (string, error) {
	root, err := os.OpenRoot(d.Root())
	if err != nil {
		return "", err
	}
	defer root.Close()

	token, err := root.ReadFile(TokenFile)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(token)), err
}
