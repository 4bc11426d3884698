package migrate

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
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
	"URI":   {"priority", "weight", `"target"`},
	"SVCB":  {"svcpriority", "targetname"},
	"HTTPS": {"svcpriority", "targetname"},
	"LOC": {
		"lat_degrees", "lat_minutes", "lat_seconds", "lat_direction", "long_degrees", "long_minutes", "long_seconds", "long_direction",
		"altitude", "size", "precision_horz", "precision_vert",
	},
}

// legacyDSFields is the octoFields entry for DS values of early octoDNS versions.
var legacyDSFields = []string{"flags", "protocol", "algorithm", "public_key"}

// valueNodes returns a record's values.
func (r *octoRecord) valueNodes() ([]*yaml.Node, error) {
	var nodes []*yaml.Node
	switch {
	case isSet(&r.Values) && isSet(&r.Value):
		return nil, errors.New(`the record sets both "value" and "values"; keep only one of them`)
	case r.Values.Kind == yaml.SequenceNode:
		nodes = r.Values.Content
	case r.Value.Kind == yaml.SequenceNode:
		nodes = r.Value.Content
	case isSet(&r.Values):
		nodes = []*yaml.Node{&r.Values}
	case isSet(&r.Value):
		nodes = []*yaml.Node{&r.Value}
	}

	if len(nodes) == 0 {
		return nil, errors.New(`the record has no value; set its "value" or "values" field`)
	}
	return nodes, nil
}

// isSet reports whether a node is present and not null.
func isSet(n *yaml.Node) bool { return !n.IsZero() && n.ShortTag() != "!!null" }

// rdata returns a record's values in zone file syntax.
func (o *octodnsImporter) rdata(r *octoRecord) (list []string, err error) {
	nodes, err := r.valueNodes()
	for _, n := range nodes {
		text := n.Value
		switch {
		case n.Kind == yaml.MappingNode && octoFields[r.Type] != nil:
			if text, err = o.mappingText(r, n); err != nil {
				return nil, err
			}
		case n.Kind != yaml.ScalarNode && slices.Contains(octoScalarTypes, r.Type):
			return nil, fmt.Errorf("the value on line %d must be text; quote it", n.Line)
		case n.Kind != yaml.ScalarNode && octoFields[r.Type] != nil:
			return nil, fmt.Errorf("the value on line %d must be a mapping with %s", n.Line, strings.Join(octoFields[r.Type], ", "))
		case n.Kind != yaml.ScalarNode:
			return nil, errors.New("this record type is specific to a provider, and has no equivalent in Meridian")
		case !isSet(n):
			return nil, fmt.Errorf("the value on line %d is empty", n.Line)
		case r.Type == "TXT" || r.Type == "SPF":
			text = strings.Join(splitTXT(octoText(text)), " ")
		}
		list = append(list, text)
	}

	return list, err
}

// octoScalarTypes lists the types whose values are text.
var octoScalarTypes = []string{"A", "AAAA", "CNAME", "DNAME", "NS", "OPENPGPKEY", "PTR", "SPF", "TXT"}

// octoText returns the text that octoDNS reads from a TXT value: without outer quotes, the quotes between chunks, and
// the escapes of semicolons.
func octoText(value string) string {
	if strings.HasPrefix(value, `"`) {
		value = value[1:max(1, len(value)-1)]
	}
	return strings.NewReplacer(`" "`, "", `\;`, ";").Replace(value)
}

// mappingText converts a value that is a mapping to zone file syntax, and notes its unknown keys.
func (o *octodnsImporter) mappingText(r *octoRecord, n *yaml.Node) (string, error) {
	var values map[string]yaml.Node
	if err := n.Decode(&values); err != nil {
		return "", err
	}

	fields := octoFields[r.Type]
	if _, legacy := values["public_key"]; legacy && r.Type == "DS" {
		fields = legacyDSFields
	}

	var words []string
	for _, f := range fields {
		name := strings.Trim(f, `"`)
		var v yaml.Node
		for k := range strings.SplitSeq(name, "|") {
			if found, ok := values[k]; ok && v.IsZero() {
				v = found
				delete(values, k)
			}
		}

		switch {
		case !isSet(&v) && f == "flags" && r.Type == "CAA":
			v.Value = "0"
		case !isSet(&v) && f == `"flags"`:
			v.Value = ""
		case !isSet(&v) || v.Kind != yaml.ScalarNode:
			return "", fmt.Errorf("the record's value has no %s field", name)
		case f == `"flags"` || strings.HasSuffix(f, "_direction"):
			v.Value = strings.ToUpper(v.Value)
		}

		if f != name {
			v.Value = quoteString(v.Value)
		}
		words = append(words, v.Value)
	}

	if params, ok := values["svcparams"]; ok && (r.Type == "SVCB" || r.Type == "HTTPS") {
		text, err := svcParamsText(&params)
		if err != nil {
			return "", err
		}
		words = append(words, text...)
		delete(values, "svcparams")
	}

	o.noteUnknown(r.at, r.what(), slices.Sorted(maps.Keys(values))...)
	return strings.Join(words, " "), nil
}

// svcParamsText converts the svcparams of an SVCB or HTTPS value to zone file syntax.
func svcParamsText(params *yaml.Node) (words []string, err error) {
	if isSet(params) && params.Kind != yaml.MappingNode {
		return nil, errors.New("svcparams must be a mapping")
	}

	for i := 0; i+1 < len(params.Content); i += 2 {
		word, v := params.Content[i].Value, params.Content[i+1]
		if isSet(v) {
			list := []string{v.Value}
			if v.Kind != yaml.ScalarNode && v.Decode(&list) != nil {
				return nil, fmt.Errorf("svcparams.%s must be text or a list", word)
			}
			word += "=" + strings.Join(list, ",")
		}
		words = append(words, word)
	}

	return words, nil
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
