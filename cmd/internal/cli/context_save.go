package cli

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// SaveContext adds a context named local to the user's contexts, and makes it the current one. It appends a number if
// that name is taken. It returns the context's name, and that of the current context before the call. If a context has
// this address and token already, nothing changes and the name is empty.
func SaveContext(addr, token string) (name, previous string, err error) {
	saved, file, err := cmdutil.ReadContexts()
	if err != nil {
		return "", "", err
	}

	added := cmdutil.SavedContext{Addr: addr, Token: token}
	for _, c := range saved.Contexts {
		if c == added {
			return "", saved.Current, nil
		}
	}

	name, previous = "local", saved.Current
	for i := 2; saved.Contexts[name] != (cmdutil.SavedContext{}); i++ {
		name = fmt.Sprintf("local-%d", i)
	}

	if saved.Contexts == nil {
		saved.Contexts = map[string]cmdutil.SavedContext{}
	}
	saved.Contexts[name], saved.Current = added, name
	return name, previous, saved.Write(file)
}

// savedName matches the names that SaveContext gives.
var savedName = regexp.MustCompile(`^local(-\d+)?$`)

// PruneContexts removes the contexts that [SaveContext] added for addr and that dead reports true for. It returns their
// names.
func PruneContexts(addr string, dead func(name, token string) bool) (removed []string, err error) {
	saved, file, err := cmdutil.ReadContexts()
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(saved.Contexts)) {
		if c := saved.Contexts[name]; savedName.MatchString(name) && c.Addr == addr && c.Token != "" && dead(name, c.Token) {
			delete(saved.Contexts, name)
			removed = append(removed, name)
		}
	}

	if len(removed) == 0 {
		return nil, nil
	}
	if slices.Contains(removed, saved.Current) {
		saved.Current = ""
	}
	return removed, saved.Write(file)
}
