package web

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// resealCredentials re-encrypts a backup's credentials and keys with this cluster's key, and returns warnings. It fails
// if a secret would be lost, because monitors need it, or if a key would be lost and params do not allow that. Users and
// tokens are included only if access is set.
func (s *server) resealCredentials(from *policy.State, h backup.Header, opener backupOpener, access bool, params api.RestoreParams) ([]string, error) {
	node := s.cfg.Node
	live := node.State()
	if live.Cluster.Rekey != nil { // the restore leaves them out
		from.Cluster.JoinKeys = nil
	}

	lost, err := s.resealSecrets(from, opener, access)
	if err != nil {
		return nil, err
	}
	if len(lost.secrets) > 0 {
		return nil, lost.secretsError(h)
	}

	skipAccess := params.SkipAccess != nil && *params.SkipAccess // then TSIG keys are left out on purpose
	lost.replaced, lost.leftOut = change.UnusedKeys(from, live, access || skipAccess)
	change.DropOldKeys(from, live, access)

	before := from.Clone()
	warnings, err := change.ResealKeys(from, func(name string, sealed []byte) ([]byte, error) {
		value, err := opener.open(name, sealed)
		switch {
		case err == nil:
			return node.Seal(name, value)
		case opener.unlocked:
			return nil, errWrongPassphrase
		}
		return nil, nil
	})
	if err != nil {
		return nil, err
	}

	if params.WithoutKeys == nil || !*params.WithoutKeys {
		err = lost.keysError(before, from, h)
	}
	return append(append([]string{}, warnings...), lost.warnings()...), err // the response has no null
}

// resealSecrets re-encrypts a backup's [change.Credentials]. If one cannot be decrypted, the cluster's current value of
// that name stays.
func (s *server) resealSecrets(from *policy.State, opener backupOpener, access bool) (lost lostCredentials, _ error) {
	node := s.cfg.Node
	current := change.Credentials(node.State())
	all := change.Credentials(from)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		kind, id, isAccess := strings.Cut(name, "/")
		if isAccess && !access {
			continue
		}

		value, err := opener.open(name, all[name])
		now, found := current[name]
		switch {
		case err == nil:
		case opener.unlocked:
			return lost, errWrongPassphrase
		case found:
			all[name] = now
			if kind != "join" { // the same token has the same join key, so nothing is lost
				lost.kept = append(lost.kept, name)
			}
			continue
		case !isAccess:
			lost.secrets = append(lost.secrets, name)
			continue
		case kind == "user":
			lost.users = append(lost.users, id)
			value = nil // no password matches an empty hash
		default:
			lost.tokens = append(lost.tokens, id)
			delete(all, name)
			continue
		}

		if before, err := node.Open(name, now); found && err == nil && bytes.Equal(before, value) {
			all[name] = now
		} else if all[name], err = node.Seal(name, value); err != nil {
			return lost, err
		}
	}

	change.Reseal(from, all)
	return lost, nil
}

// lostCredentials lists the credentials and keys of a backup that a restore cannot bring back.
type lostCredentials struct {
	// These cannot be decrypted.
	kept    []string // the cluster's current value stays
	secrets []string // the cluster has no value, so the restore fails
	users   []string // restored without a password
	tokens  []string // restored without a join key

	replaced []string // zones that this cluster signs with other keys
	leftOut  []string // TSIG keys that only a restore with access brings back
}

// howToDecrypt returns the next step for a backup that cannot be decrypted.
func howToDecrypt(h backup.Header) string {
	switch {
	case h.Lock == nil:
		return "they are encrypted with the key of cluster " + h.Cluster + ". Use a backup with a passphrase, which works on any cluster"
	case h.ClusterPassphrase:
		return "they are protected by the backup passphrase of cluster " + h.Cluster + ". Provide it with --passphrase-file or X-Passphrase"
	}
	return "they are protected by a passphrase. Provide it with --passphrase-file or X-Passphrase"
}

// secretsError returns the error for the secrets, with advice that suits the backup's header.
func (l *lostCredentials) secretsError(h backup.Header) error {
	return apierr.Errorf(apierr.Conflict, "cannot decrypt the backup's secrets %s: %s. Or set these secrets yourself with meridian secret set NAME, then restore again. Nothing was changed",
		strings.Join(l.secrets, ", "), howToDecrypt(h))
}

// keysError returns an error that names the keys and passwords that would be lost, or nil if there are none. before and
// after are the backup with and without the DNSSEC and TSIG keys that cannot be decrypted.
func (l *lostCredentials) keysError(before, after *policy.State, h backup.Header) error {
	var zones, tsigKeys, tokens []string
	for key, signing := range before.AllSignings {
		if after.SigningOf(key) == nil {
			zones = append(zones, signing.Zone.String())
		}
	}
	for key, k := range before.TSIGKeys.All {
		if !after.TSIGKeys.Has(key) {
			tsigKeys = append(tsigKeys, k.Name.String())
		}
	}
	for _, id := range l.tokens { // other tokens still do their job, or soon end anyway
		if t, _ := before.Tokens.Get(id); (t.Role == policy.RoleNode || t.Role == policy.RoleAgent) && t.ExpiresAt == 0 {
			tokens = append(tokens, t.Name)
		}
	}

	var causes []string
	locked := slices.Concat(listKeys("the DNSSEC keys of", zones), listKeys("the TSIG keys", tsigKeys),
		listKeys("the join keys of the tokens", tokens), listKeys("the passwords of", l.users))
	if len(locked) > 0 {
		causes = append(causes, "It cannot decrypt "+strings.Join(locked, " and ")+": "+howToDecrypt(h))
	}
	for _, keys := range listKeys("the DNSSEC keys of", l.replaced) {
		causes = append(causes, "It leaves out "+keys+", because this cluster already signs with others; restore into a new cluster instead")
	}
	for _, keys := range listKeys("the TSIG keys", l.leftOut) {
		causes = append(causes, "It leaves out "+keys+", unless you pass --access")
	}
	if len(causes) == 0 {
		return nil
	}

	return apierr.Errorf(apierr.Invalid, "the restore would lose keys, so nothing was changed. %s. "+
		"To restore without them, pass --without-keys or withoutKeys; see /docs/operate/backup#if-the-passphrase-is-lost", strings.Join(causes, ". "))
}

// listKeys returns one phrase that begins with what and has the first few names, or none if there are no names.
func listKeys(what string, names []string) []string {
	const most = 10
	if len(names) == 0 {
		return nil
	}

	text := what + " " + strings.Join(names[:min(len(names), most)], ", ")
	if len(names) > most {
		text += fmt.Sprintf(" (and %d more)", len(names)-most)
	}
	return []string{text}
}

// warnings describes what a restore that goes ahead does not bring back.
func (l *lostCredentials) warnings() []string {
	var warnings []string
	for _, w := range []struct {
		names []string
		text  string
	}{
		{l.kept, "%s: cannot decrypt the value in the backup, so the current value stays"},
		{l.users, "%s: cannot decrypt the password in the backup; this user cannot log in until an admin sets a new one (meridian user passwd NAME)"},
		{l.tokens, "%s: cannot decrypt the join key in the backup; the token works for the API, but nodes cannot join with it"},
		{l.replaced, "zone %s keeps this cluster's DNSSEC keys, and not the backup's; check with meridian zone status that the parent's DS record matches"},
	} {
		for _, name := range w.names {
			warnings = append(warnings, fmt.Sprintf(w.text, name))
		}
	}

	return warnings
}
