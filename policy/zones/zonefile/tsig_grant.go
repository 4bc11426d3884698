package zonefile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
)

// ParseGrant parses a grant of a TSIG key: NAME, *.NAME, name:NAME, subtree:NAME or acme:NAME, followed by optional
// types.
func ParseGrant(text string) (g tsigkey.Grant, err error) {
	fields := strings.Fields(text)
	if len(fields) == 0 {
		return g, errors.New(`the grant is empty; write a name and optional types, such as "www.example.com A,AAAA"`)
	}
	if g, err = parseGrantName(fields[0]); err != nil {
		return g, err
	}

	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(fields[1:], " "), ",", " ")) {
		if strings.EqualFold(word, "ANY") {
			return g, errors.New("to grant every type, leave the types out, and add a second grant that lists NS,SOA,DS")
		}

		typ, err := ParseType(word)
		if err != nil {
			return g, err
		}
		if g.Match == tsigkey.GrantACME && typ != dnszone.TypeTXT {
			return g, fmt.Errorf("an acme: grant covers only TXT records, not %s", word)
		}
		g.Types = append(g.Types, typ)
	}

	slices.Sort(g.Types)
	g.Types = slices.Compact(g.Types)
	return g, nil
}

// parseGrantName parses the first field of a grant, which selects the names.
func parseGrantName(text string) (g tsigkey.Grant, err error) {
	match, name, explicit := strings.Cut(text, ":")
	g.Match = tsigkey.GrantMatch(match)
	if !explicit {
		g.Match, name = tsigkey.GrantName, text
	}
	if g.Match != tsigkey.GrantName && g.Match != tsigkey.GrantSubtree && g.Match != tsigkey.GrantACME {
		return g, fmt.Errorf("%q is not a kind of grant; write NAME, *.NAME, subtree:NAME or acme:NAME", match)
	}
	if g.Name, err = dnszone.ParseName(name); err != nil {
		return g, err
	}

	// Check the name as FormatGrants writes it, which drops escapes and the final dot.
	name = g.Name.String()
	if name == "*" && (explicit || strings.HasSuffix(text, ".")) {
		name = "*."
	}
	if strings.Contains(name, ",") {
		return g, fmt.Errorf("%q contains a comma; write one grant for each name, with a space before the types", name)
	}
	if g.Match == tsigkey.GrantName {
		name = strings.TrimPrefix(name, "*.")
	}
	if strings.Contains(name, "*") {
		return g, fmt.Errorf("%q: * is allowed only in *.NAME; subtree:NAME and acme:NAME already cover all names below NAME", text)
	}
	if !explicit && g.Name.Wildcard() {
		g.Match, g.Name = tsigkey.GrantBelow, g.Name.Parent()
	}

	return g, nil
}

// FormatGrants formats grants in the syntax of [ParseGrant].
func FormatGrants(grants []tsigkey.Grant) []string {
	list := make([]string, len(grants))
	for i, g := range grants {
		text := g.Name.String()
		if g.Match == tsigkey.GrantBelow {
			text = "*." + strings.TrimPrefix(text, ".")
		} else if g.Match != tsigkey.GrantName || g.Name.Wildcard() || strings.Contains(text, ":") {
			text = string(g.Match) + ":" + text
		}

		separator := " "
		for _, typ := range g.Types {
			text, separator = text+separator+TypeString(typ), ","
		}
		list[i] = text
	}

	return list
}
