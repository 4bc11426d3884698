// Package document converts between policy.Config and the configuration document: the YAML or JSON text that an
// operator writes and `meridian get config` prints. Start with [Decode], [Encode] and [Diff].
//
// Decoding is strict, because a misread value would steer traffic. An unknown or repeated key, a value of the wrong
// type or a tag is an error with a line and a column, and all errors are reported at once. No, on and yes are strings,
// and whole numbers are decimal. Aliases and merge keys are expanded, up to a limit.
// Encoding is canonical: the same configuration always gives the same bytes.
//
// The package must not know the cluster's state or what a configuration means. policy.Config.Validate checks that, and
// [Locate] then finds the lines of its problems. Only the data of endpoints' records is parsed here already, with
// policy/zones/zonefile.
package document

import (
	"fmt"
	"reflect"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Limits on a document.
const (
	MaxSize     = 32 << 20  // bytes; about 400,000 endpoints
	MaxDepth    = 64        // levels of nested mappings and lists
	MaxProblems = 100       // errors that are reported individually
	MaxItems    = 1_000_000 // in one list or mapping

	maxCounted = 1000 // further errors, after which reading stops
	maxAZs     = 256  // per region; each endpoint is looked up in them
)

// Decode parses a configuration document in YAML or JSON. The file name is used only in errors. It rejects a document
// that is empty or whose keys all lack values, because a template that produced nothing would otherwise delete
// everything. An explicit {} is an empty configuration. The lists of several YAML documents are joined.
//
// The keys under a branch's "to" are moved beside the branch's other keys, as policy.Branch describes. Empty lists stay
// as written. Services may share their branches.
//
// The error is a *apierr.Error of kind Invalid with a Problem for each error in the text.
func Decode(data []byte, file string) (*policy.Config, error) { return DecodeWithin(data, file, nil) }

// DecodeWithin is like Decode, but first passes charge, if set, an estimate of the memory that each part will take. An
// error from charge stops the reading, and becomes the last problem.
func DecodeWithin(data []byte, file string, charge func(bytes int64) error) (*policy.Config, error) {
	d := newDecoder(file)
	d.json.charge, d.json.joins = charge, true
	c := new(policy.Config)
	root, ok := d.parse(data)
	switch {
	case !ok:
	case root == nil || hasNoValues(root):
		d.addProblem(nil, "", "the document is empty: there is nothing to apply")
	default:
		d.decodeValue(root, nil, "", reflect.ValueOf(c).Elem(), 1)
	}

	if err := d.err(); err != nil {
		return nil, err
	}
	if err := CheckObjects(c); err != nil {
		return nil, Locate(data, file, err)
	}
	return c, nil
}

// CheckObjects parses the records of endpoints, as the compiler will, and rewrites them and monitors' expected DNS
// answers in master-file form (zonefile.ValueText). That happens on input so that the log does not depend on how any
// version parses text. It also checks receivers' URLs, because one with a credential must not reach the log. Decode
// calls it. Callers that read a configuration or an object with DecodeInto must call it themselves.
func CheckObjects(c *policy.Config) error {
	return unreadable(apierr.Collect(func(p *apierr.Problems) { checkObjects(c, p) }))
}

// checkObjects adds problems for regions with too many availability zones and for invalid endpoint records. It
// normalizes those records in place.
func checkObjects(c *policy.Config, p *apierr.Problems) {
	for i, region := range c.Regions {
		if len(region.AZs) > maxAZs {
			p.Add(fmt.Sprintf("/regions/%d/azs", i), "there are %d availability zones; the limit is %d", len(region.AZs), maxAZs)
		}
	}

	for i := range c.Pools {
		for j := range c.Pools[i].Endpoints {
			e := &c.Pools[i].Endpoints[j]
			if len(e.Records) == 0 {
				continue
			}

			few := *e
			few.Records = make(map[string][]string, len(e.Records))
			for typ, texts := range e.Records {
				few.Records[typ] = texts[:min(len(texts), policy.MaxRecords+1)] // Validate rejects more
				zonefile.NormalizeValues(typ, few.Records[typ])
			}

			_, problems := zonefile.Records(&few)
			for _, found := range problems {
				at := fmt.Sprintf("/pools/%d/endpoints/%d%s", i, j, found.Pointer)
				p.Append(apierr.Problem{Pointer: at, Message: found.Message, Sentence: found.Sentence})
			}
		}
	}

	for i := range c.Monitors {
		if q := c.Monitors[i].DNS; q != nil {
			zonefile.NormalizeValues(q.Type, q.Answers)
		}
	}

	for i := range c.Notifications {
		where, text := c.Notifications[i].URL()
		if where == "" {
			continue
		}
		if err := notification.CheckReceiverURL(text); err != nil {
			p.Add(fmt.Sprintf("/notifications/%d%s", i, where), "%v", err)
		}
	}
}

// DecodeInto parses a document into the value that into points to, as strictly as Decode. It uses json tags, inlines
// embedded structs, and leaves alone the fields that the document does not mention, so they can hold defaults. Types
// that implement encoding.TextUnmarshaler get the text of a scalar, and [Keyed] types list their own keys. Otherwise it
// reads bools, numbers, strings, []byte (base64), structs, slices, maps with string keys, and pointers to these. After
// an error, into may be partly written.
func DecodeInto(data []byte, file string, into any) error {
	return DecodeIntoWithin(data, file, into, nil)
}

// DecodeIntoWithin is like DecodeInto, but charges for memory as DecodeWithin does.
func DecodeIntoWithin(data []byte, file string, into any, charge func(bytes int64) error) error {
	v := reflect.ValueOf(into)
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return fmt.Errorf("document: DecodeInto needs a pointer to read into, not %T; this is a bug in the calling program, not in your document", into)
	}

	d := newDecoder(file)
	d.json.charge = charge
	root, ok := d.parse(data)
	switch {
	case !ok:
	case root == nil || isNull(root):
		d.addProblem(nil, "", "the document is empty")
	default:
		d.decodeValue(root, nil, "", v.Elem(), 1)
	}

	return d.err()
}

// hasNoValues reports whether a document is null, or has keys that all lack values.
func hasNoValues(root *yaml.Node) bool {
	if root.Kind != yaml.MappingNode {
		return isNull(root)
	}
	for i := 1; i < len(root.Content); i += 2 {
		if !isNull(root.Content[i]) {
			return false
		}
	}
	return len(root.Content) > 0
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }
