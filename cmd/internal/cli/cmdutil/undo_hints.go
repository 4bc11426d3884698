package cmdutil

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// PrintUndo prints the command line that reverses a change.
func PrintUndo(w io.Writer, words ...string) {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = wording.ShellQuote(word)
	}
	fmt.Fprintf(w, "Undo: meridian %s\n", strings.Join(quoted, " "))
}

// PrintNoUndo prints why a change cannot be undone, or what to do instead.
func PrintNoUndo(w io.Writer, why string) { fmt.Fprintf(w, "No undo: %s\n", why) }

// maxUndoFileSize is the size limit of a file saved for undo, in bytes.
const maxUndoFileSize = 64 << 20

// UndoDir returns the cache directory for files saved for undo, creating it if needed.
func UndoDir() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir = filepath.Join(dir, "meridian")
	return dir, os.MkdirAll(dir, 0o700)
}

// SaveForUndo saves the content that a write replaces and returns the file's path. It returns "" on failure, which must
// not stop the write.
func SaveForUndo(name string, text []byte) string {
	dir, err := UndoDir()
	if err != nil || len(text) > maxUndoFileSize {
		return ""
	}
	file := filepath.Join(dir, strings.ReplaceAll(name, "/", "_"))
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return ""
	}
	return file
}
