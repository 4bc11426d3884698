package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
)

// maxSingleObject is the size up to which a file may hold a single object. Larger ones are not parsed to find out.
const maxSingleObject = 1 << 20

// read returns the document in the file. It makes one from a single object, as meridian get prints it.
func (o *applyOptions) read(cmd *cobra.Command, conn *cmdutil.Connection) ([]byte, error) {
	text, err := cmdutil.ReadText(cmd, o.file)
	if err != nil || !isSingleObject(text) {
		return text, err
	}
	if o.prune {
		return nil, errors.New("the file holds a single object, so --prune would delete all others; leave it out, or edit the output of meridian get config")
	}

	best, err := chooseReading(cmd.Context(), conn, closestReadings(text, o.file))
	if err != nil {
		return nil, err
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "note: the file holds one object, read as the %s %s\n", best.kind.Text, best.kind.NameOf(best.object))
	cmdutil.PrintWarnings(cmd.ErrOrStderr(), document.Warnings(text)) // the node does not see this text

	var doc policy.Config
	best.kind.Add(&doc, best.object)
	o.rewritten = true
	return document.EncodeValue(&doc, document.YAML)
}

// locate adds the file's name to the positions in an error, or drops them if they are not those of the file.
func (o *applyOptions) locate(err error) error {
	if o.rewritten {
		return cmdutil.WithoutPositions(err)
	}
	return cmdutil.WithFileName(o.file, err)
}

// isSingleObject reports whether the top level of text has a key that identifies an object.
func isSingleObject(text []byte) bool {
	if len(text) > maxSingleObject {
		return false
	}

	var top struct{ Name, CIDR, ASN string }
	root, _ := document.RawTree(text, "") // applying the text reports the error
	return root != nil && root.Decode(&top) == nil && top.Name+top.CIDR+top.ASN != ""
}

// A reading is the result of decoding an object as one kind.
type reading struct {
	kind   policy.ObjectKind
	object any
	err    error
}

func (r reading) mistakes() int { return len(cmdutil.ValidationProblems(r.err)) }

// closestReadings decodes an object as every kind, and returns the results with the fewest mistakes.
func closestReadings(text []byte, file string) (list []reading) {
	for _, kind := range policy.ObjectKinds {
		r := reading{kind: kind, object: kind.New()}
		r.err = document.DecodeInto(text, file, r.object)
		list = append(list, r)
	}

	fewest := slices.MinFunc(list, func(a, b reading) int { return a.mistakes() - b.mistakes() }).mistakes()
	return slices.DeleteFunc(list, func(r reading) bool { return r.mistakes() > fewest })
}

// chooseReading returns the only reading, or the only one whose object exists, with its error.
func chooseReading(ctx context.Context, conn *cmdutil.Connection, list []reading) (reading, error) {
	if len(list) == 1 {
		return list[0], list[0].err
	}

	cfg, err := conn.Config(ctx)
	if err != nil {
		return reading{}, err
	}

	var existing []reading
	var keys []string
	for _, r := range list {
		keys = append(keys, r.kind.List)
		if slices.Contains(r.kind.Names(&cfg), r.kind.NameOf(r.object)) {
			existing = append(existing, r)
		}
	}

	switch {
	case len(existing) == 1:
		return existing[0], existing[0].err
	case list[0].err != nil:
		return list[0], list[0].err
	}
	return reading{}, fmt.Errorf("cannot tell which kind of object this is; list it as in %s: [{name: ...}], under one of %s",
		keys[0], strings.Join(keys, ", "))
}
