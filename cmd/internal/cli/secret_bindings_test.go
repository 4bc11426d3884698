package cli

import (
	"strings"
	"testing"
)

func TestSecretAccessAndBinding(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	pool := func(address string) string {
		return "{monitors: [{name: db, redis: {password: {secret: db}}}], pools: [{name: db, monitor: db, endpoints: [{name: a, address: " + address + "}]}]}"
	}
	for _, step := range []struct {
		line, input, want string
		fails             bool
	}{
		{line: "secret set db --use probe", input: "s3cret", want: "Saved"},
		{line: "secret bind db --current", want: "nothing uses secret db", fails: true},
		{line: "secret bind db --to 192.0.2.1/24", want: "is not a destination", fails: true},
		{line: "apply -f -", input: pool("192.0.2.10")},
		{line: "token create team --role editor --scope pool/db --scope secret/db"},
		{line: "secret access", want: "pool/db: probe to 192.0.2.10:6379"},
		{line: "secret bind db --current", want: "Undo: meridian secret bind db --use probe\n"},
		{line: "secret access", want: "token team: has a scope for it, within the binding"},
		{line: "apply -f -", input: pool("192.0.2.66"), want: "does not allow pool/db (probe to 192.0.2.66:6379)", fails: true},
		{line: "secret unbind db", want: "--to 192.0.2.10:6379"},
		{line: "apply -f -", input: pool("192.0.2.66")},
	} {
		if out, code := runLine(t, addr, step.line, step.input); (code != 0) != step.fails || !strings.Contains(out, step.want) {
			t.Fatalf("%s: exit code %d, want %q in:\n%s", step.line, code, step.want, out)
		}
	}
}
