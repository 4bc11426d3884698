package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// writeSubdivisions converts CLDR's English names of subdivisions to a list of country, code and name.
func writeSubdivisions(file, source string) error {
	data, err := os.ReadFile(source)
	if err != nil {
		return err
	}

	var cldr struct {
		Subdivisions struct {
			LocaleDisplayNames struct{ Subdivisions map[string]string }
		}
	}
	if err := json.Unmarshal(data, &cldr); err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}

	names := cldr.Subdivisions.LocaleDisplayNames.Subdivisions
	var out bytes.Buffer
	for _, id := range slices.Sorted(maps.Keys(names)) {
		// CLDR keeps withdrawn codes, and marks repeated names with a superscript. It does not say which code is current.
		if code := strings.ToUpper(id); len(code) >= 3 && len(code) <= 5 {
			fmt.Fprintf(&out, "%s\t%s\t%s\n", code[:2], code[2:], strings.TrimRight(names[id], "¹²³"))
		}
	}
	return os.WriteFile(file, out.Bytes(), 0o644)
}
