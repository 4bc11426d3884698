package backup

import (
	"errors"
	"strings"
	"unicode"

	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

// ByteOrderMark is what releases up to 0.9.0 kept at the start of a passphrase whose file had such a mark.
const ByteOrderMark = "\ufeff"

// ParsePassphrase returns the one line of a file that is not blank, or "" if there is none. It keeps that line's spaces.
func ParsePassphrase(file []byte) (passphrase string, _ error) {
	text, err := textfile.Decode(file, "")
	if err != nil {
		return "", err
	}

	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\r\n")
		if strings.TrimSpace(line) == "" {
			continue
		}
		if passphrase != "" || strings.ContainsFunc(line, unicode.IsControl) {
			return "", errors.New("it must be a single line of text, without tabs or other control characters")
		}
		passphrase = line
	}
	return passphrase, nil
}

// Spellings returns a passphrase, and the other form in which an existing file may have been encrypted with it.
func Spellings(passphrase string) []string {
	if plain, marked := strings.CutPrefix(passphrase, ByteOrderMark); marked {
		return []string{passphrase, plain}
	}
	return []string{passphrase, ByteOrderMark + passphrase}
}
