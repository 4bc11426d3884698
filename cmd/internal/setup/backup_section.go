package setup

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

var (
	lineEnd = regexp.MustCompile(`\r\n|\n|\r`)
	// firstKey captures the indentation of a document's keys.
	firstKey = regexp.MustCompile(`(?:^\x{feff}?|[\r\n])( *)["'a-z]`)
	// emptySection captures the value of a backup section that has no settings.
	emptySection = regexp.MustCompile(`\bbackup["']?\s*:\s*(\{\s*\})`)
	// documentEnd matches from the line end before a marker that ends a document.
	documentEnd = regexp.MustCompile(`(?:\r\n|\n|\r)(?:\.\.\.|---)`)
	// flowStart matches up to the brace that begins a document in JSON or flow style.
	flowStart = regexp.MustCompile(`^\x{feff}?(?:\s|#[^\r\n]*[\r\n]|---)*\{`)
)

// withBackups returns the text of a node.yaml, which old was parsed from, with the section that init would write. It
// keeps the rest, in its encoding. A YAML encoder would not, so it tries edits until one parses to the right result.
func withBackups(text string, old *node.Config) (string, error) {
	s := settings{DataDir: old.DataDir}
	dir, _ := json.Marshal(s.BackupDir()) // strings always encode
	passphrase, _ := json.Marshal(s.PassphraseFile())

	plain, encode := decodeWide(text)
	for _, changed := range sectionEdits(plain, string(dir), string(passphrase)) {
		if originOf(text) == generated { // init and join may go on replacing it
			_, body, _ := strings.Cut(changed, "\n")
			changed = withHeader(body)
		}

		cfg, err := node.ParseConfig([]byte(encode(changed)), "")
		if err != nil || cfg.Backup.Dir != s.BackupDir() || cfg.Backup.PassphraseFile != s.PassphraseFile() {
			continue
		}

		cfg.Backup = old.Backup
		if reflect.DeepEqual(cfg, old) {
			return encode(changed), nil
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

// decodeWide converts a text from UTF-16, if it is in that, and returns the function that converts back.
func decodeWide(text string) (plain string, encode func(string) string) {
	var order binary.ByteOrder
	switch {
	case len(text) < 2 || len(text)%2 != 0:
	case text[:2] == "\xff\xfe" || text[1] == 0:
		order = binary.LittleEndian
	case text[:2] == "\xfe\xff" || text[0] == 0:
		order = binary.BigEndian
	}
	if order == nil {
		return text, func(s string) string { return s }
	}

	var codes []uint16
	for pair := range slices.Chunk([]byte(text), 2) {
		codes = append(codes, order.Uint16(pair))
	}

	return string(utf16.Decode(codes)), func(s string) string {
		data, _ := binary.Append(nil, order, utf16.Encode([]rune(s))) // numbers always encode
		return string(data)
	}
}
