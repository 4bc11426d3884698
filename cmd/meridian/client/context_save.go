package client

import "fmt"

// SaveContext adds a context named local to the user's contexts, and makes it the current one. It appends a number if
// that name is taken. It returns the context's name, and that of the current context before the call. If a context has
// this address and token already, nothing changes and the name is empty.
func SaveContext(addr, token string) (name, previous string, err error) {
	saved, file, err := readContexts()
	if err != nil {
		return "", "", err
	}

	added := apiContext{Addr: addr, Token: token}
	for _, c := range saved.Contexts {
		if c == added {
			return "", saved.Current, nil
		}
	}

	name, previous = "local", saved.Current
	for i := 2; saved.Contexts[name] != (apiContext{}); i++ {
		name = fmt.Sprintf("local-%d", i)
	}

	if saved.Contexts == nil {
		saved.Contexts = map[string]apiContext{}
	}
	saved.Contexts[name], saved.Current = added, name
	return name, previous, saved.write(file)
}
