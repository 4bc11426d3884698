package cmdutil

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/policy"
)

// UseToken makes all further requests carry another token.
func (c *Connection) UseToken(token string) {
	c.transport.token = token
	c.transport.local = false
}

// hasTokenID reports whether a token has one of the IDs.
func hasTokenID(token string, ids []string) bool {
	id, _ := policy.HashToken(token)
	return slices.Contains(ids, id)
}

// ReplaceSavedTokens puts token into this cluster's contexts whose tokens have one of the IDs in old. Under sudo, it does
// so for the invoking user too. It returns a line about each context or variable that had such a token.
func (c *Connection) ReplaceSavedTokens(old []string, token string) (lines []string) {
	replace := func() error {
		more, err := c.replaceInContexts(old, token)
		lines = append(lines, more...)
		return err
	}

	err := replace()
	if localadmin.SudoUser() != "" {
		err = errors.Join(err, localadmin.AsInvoker(replace))
	}
	if err != nil {
		lines = append(lines, fmt.Sprintf("Put the new token into your contexts yourself, because they could not be updated: %v", err))
	}

	if hasTokenID(os.Getenv("MERIDIAN_TOKEN"), old) {
		lines = append(lines, "MERIDIAN_TOKEN has the old token, so set it to the new one.")
	}
	return lines
}

func (c *Connection) replaceInContexts(old []string, token string) (lines []string, _ error) {
	saved, file, err := ReadContexts()
	if file == "" { // there is no home directory
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(saved.Contexts)) {
		v := saved.Contexts[name]
		if held, _ := v.readToken(file); !hasTokenID(held, old) {
			continue
		}

		switch {
		case !c.sharesNode(v): // another cluster may have been given the same first token
			err = errors.New("it has other addresses")
		case v.TokenEnv != "":
			err = errors.New("it reads the variable " + v.TokenEnv)
		case v.TokenFile != "":
			err = replaceTokenFile(v.TokenFile, token)
		default:
			v.Token = token
			saved.Contexts[name] = v
			err = saved.Write(file)
		}

		if err != nil {
			lines = append(lines, fmt.Sprintf("Your context %s still has the old token: %v.", name, err))
		} else {
			lines = append(lines, fmt.Sprintf("Saved the new token in your context %s.", name))
		}
	}
	return lines, nil
}

// sharesNode reports whether a context leads to one of the connection's nodes. A socket and a loopback address both stand
// for this machine's node.
func (c *Connection) sharesNode(v SavedContext) bool {
	theirs, _ := ParseAddresses(v.Addr)
	return slices.ContainsFunc(c.Addresses(), func(own *url.URL) bool {
		return slices.ContainsFunc(theirs, func(u *url.URL) bool {
			return u.String() == own.String() || (own.Scheme == "unix" && net.ParseIP(u.Hostname()).IsLoopback())
		})
	})
}

// replaceTokenFile refuses a link, which usually belongs to a secret manager.
func replaceTokenFile(file, token string) error {
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", file)
	}
	return atomicfile.WriteBytes(file, atomicfile.Options{Temp: ".token-*", Unique: true}, []byte(token+"\n"))
}
