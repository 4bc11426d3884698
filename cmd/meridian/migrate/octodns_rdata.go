package migrate

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// octoFields lists, for each record type whose values are mappings, the keys in RDATA order. "old|new" gives two names
// of one key. A key in quotes has its value quoted.
var octoFields = map[string][]string{
	"MX":    {"preference|priority", "exchange|value"},
	"SRV":   {"priority", "weight", "port", "target"},
	"CAA":   {"flags", "tag", `"value"`},
	"SSHFP": {"algorithm", "fingerprint_type", "fingerprint"},
	"TLSA":  {"certificate_usage", "selector", "matching_type", "certificate_association_data"},
	"DS":    {"key_tag", "algorithm", "digest_type", "digest"},
	"NAPTR": {"order", "preference", `"flags"`, `"service"`, `"regexp"`, "replacement"},
}

// octoRData returns a record's values in zone file syntax.
func octoRData(r *octoRecord) ([]string, error) {
	var nodes []*yaml.Node
	switch {
	case r.Values.Kind == yaml.SequenceNode:
		nodes = r.Values.Content
	case !r.Values.IsZero():
		nodes = []*yaml.Node{&r.Values}
	case !r.Value.IsZero():
		nodes = []*yaml.Node{&r.Value}
	default:
		return nil, fmt.Errorf("it has no value")
	}
	var list []string
	for _, n := range nodes {
		text, err := octoValueText(r.Type, n)
		if err != nil {
			return nil, err
		}
		list = append(list, text)
	}
	return list, nil
}

// octoValueText converts one octoDNS value to zone file syntax.
func octoValueText(typ string, n *yaml.Node) (string, error) {
	fields, mapped := octoFields[typ]
	switch {
	case mapped && n.Kind == yaml.MappingNode:
		var values map[string]string
		if err := n.Decode(&values); err != nil {
			return "", err
		}
		var words []string
		for _, f := range fields {
			name := strings.Trim(f, `"`)
			v, ok := "", false
			for k := range strings.SplitSeq(name, "|") {
				if text, has := values[k]; has {
					v, ok = text, true
				}
			}
			if !ok && f != `"flags"` {
				return "", fmt.Errorf("its value has no %s", name)
			}
			if f != name {
				v = quoteString(v)
			}
			words = append(words, v)
		}
		return strings.Join(words, " "), nil
	case n.Kind != yaml.ScalarNode:
		return "", fmt.Errorf("this value cannot be converted to a record")
	case typ == "TXT" || typ == "SPF":
		return strings.Join(splitTXT(strings.ReplaceAll(n.Value, `\;`, ";")), " "), nil
	case typ == "ALIAS":
		return "", fmt.Errorf("create a service whose endpoint has hostname: %s and resolve: flatten", n.Value)
	}
	return n.Value, nil
}

// quoteString quotes text as a character string in a zone file.
func quoteString(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
}

// splitTXT splits text into the quoted strings of a TXT record, each of at most 255 bytes.
func splitTXT(text string) (list []string) {
	for len(text) > 255 {
		list = append(list, quoteString(text[:255]))
		text = text[255:]
	}
	return append(list, quoteString(text))
}
