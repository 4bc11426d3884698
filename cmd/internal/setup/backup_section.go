package setup

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

var (
	lineEnd = regexp.MustCompile(`\r\n|\n|\r`)
	// firstKey captures the indentation of a document's keys.
	firstKey = regexp.MustCompile(`(?:^|[\r\n])( *)["'a-z]`)
	// emptySection captures the value of a backup section that has no settings.
	emptySection = regexp.MustCompile(`\bbackup["']?\s*:\s*(\{\s*\})`)
	// documentEnd matches from the line end before a marker that ends a document.
	documentEnd = regexp.MustCompile(`(?:\r\n|\n|\r)(?:\.\.\.|---)`)
	// flowStart matches up to the brace that begins a document in JSON or flow style.
	flowStart = regexp.MustCompile(`^(?:\s|#[^\r\n]*[\r\n]|---)*\{`)
)

// withBackups returns the text of a node.yaml, which old was parsed from, with the section that init would write. It
// keeps the rest as it is. A YAML encoder would not, so it tries edits until one parses to the right result.
func withBackups(text string, old *node.Config) (string, error) {
	s := settings{DataDir: old.DataDir}
	dir, _ := json.Marshal(s.BackupDir()) // strings always encode
	passphrase, _ := json.Marshal(s.PassphraseFile())

	for _, changed := range sectionEdits(text, string(dir), string(passphrase)) {
		if originOf(text) == generated { // init and join may go on replacing it
			_, body, _ := strings.Cut(changed, "\n")
			changed = withHeader(body)
		}

		cfg, err := node.ParseConfig([]byte(changed), "")
		if err != nil || cfg.Backup.Dir != s.BackupDir() || cfg.Backup.PassphraseFile != s.PassphraseFile() {
			continue
		}

		cfg.Backup = old.Backup
		if reflect.DeepEqual(cfg, old) {
			return changed, nil
		}
	}

	return "", fmt.Errorf("its layout is unusual; add this setting yourself, and run the command again:\n\n"+
		"  backup: {dir: %s, passphraseFile: %s}", dir, passphrase)
}

// sectionEdits returns the ways in which a backup section might be added to a text. dir and passphrase are quoted.
func sectionEdits(text, dir, passphrase string) (edits []string) {
	eol, indent := "\n", ""
	if found := lineEnd.FindString(text); found != "" {
		eol = found
	}
	if found := firstKey.FindStringSubmatch(text); found != nil {
		indent = found[1]
	}

	flow := fmt.Sprintf(`{"dir": %s, "passphraseFile": %s}`, dir, passphrase)
	section := indent + strings.Join([]string{"backup:", "  dir: " + dir, "  passphraseFile: " + passphrase}, eol+indent)

	for _, at := range emptySection.FindAllStringSubmatchIndex(text, -1) {
		edits = append(edits, text[:at[2]]+flow+text[at[3]:])
	}
	if start := flowStart.FindString(text); start != "" {
		return append(edits, start+`"backup": `+flow+","+text[len(start):])
	}

	if strings.HasSuffix(text, "\n") || strings.HasSuffix(text, "\r") {
		edits = append(edits, text+section+eol)
	} else {
		edits = append(edits, text+eol+section+eol)
	}
	for _, at := range documentEnd.FindAllStringIndex(text, -1) {
		edits = append(edits, text[:at[0]]+eol+section+text[at[0]:])
	}
	return edits
}
