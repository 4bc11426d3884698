// Package localadmin finds the credential that makes root on a node an admin. It is a token in the node's data
// directory, which the node accepts only on the Unix socket beside it.
package localadmin

import (
	"cmp"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"strconv"
	"strings"
)

// Where a node keeps its files by default.
const (
	DefaultConfig  = "/etc/meridian/node.yaml"
	DefaultDataDir = "/var/lib/meridian"
)

// TokenFile is the name of the token's file in the data directory.
const TokenFile = "local.token"

// Token returns the token in a data directory. It follows no link out of the directory, by which its owner could have
// root send any file to the socket.
func Token(dataDir string) (string, error) {
	root, err := os.OpenRoot(dataDir)
	if err != nil {
		return "", err
	}
	defer root.Close()

	token, err := root.ReadFile(TokenFile)
	return strings.TrimSpace(string(token)), err
}

// ClaimUser tells the node's audit log who runs this process, or who is behind sudo.
func ClaimUser(header http.Header) {
	name := strconv.Itoa(os.Getuid())
	if account, err := user.Current(); err == nil {
		name = account.Username
	}

	header.Set("X-Local-User", url.PathEscape(cmp.Or(os.Getenv("SUDO_USER"), os.Getenv("DOAS_USER"), name)))
}
