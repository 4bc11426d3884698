package externaldns

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/web/api"
)

// defaultTTL is the TTL of a plain record without a TTL annotation, in seconds.
const defaultTTL = 300

// setMarker starts the last string of a TXT record that belongs to one set identifier. Ownership records of several
// clusters share an RRset that way.
const setMarker = ` "set-identifier=`

// rrsetKey is a name without the final dot, and a type.
type rrsetKey struct{ name, typ string }

// compare orders keys by name and then by type.
func (k rrsetKey) compare(other rrsetKey) int {
	return cmp.Or(cmp.Compare(k.name, other.name), cmp.Compare(k.typ, other.typ))
}

// cutSetIdentifier splits a stored record into its data and its set identifier.
func cutSetIdentifier(text string) (rest, set string) {
	rest, set, _ = strings.Cut(text, setMarker)
	set, err := url.QueryUnescape(strings.TrimSuffix(set, `"`))
	if err != nil {
		return text, ""
	}
	return rest, set
}

// recordsOf returns one record for each set identifier in an RRset.
func recordsOf(key rrsetKey, rrset api.RRset) (list []record) {
	for _, text := range rrset.Records {
		text, set := cutSetIdentifier(text)
		i := slices.IndexFunc(list, func(r record) bool { return r.Set == set })
		if i < 0 {
			i = len(list)
			list = append(list, record{Name: key.name, Type: key.typ, Set: set, TTL: rrset.Ttl})
		}
		list[i].Targets = append(list[i].Targets, rdataToTarget(key.typ, text))
	}
	return list
}

// editableRRset returns the builder's copy of a record's RRset, creating it on first use.
func (b *batchBuilder) editableRRset(r record) *api.RRset {
	key := rrsetKey{r.Name, r.Type}
	if b.rrsets[key] == nil {
		old := b.mirror.rrset(key)
		old.Records = slices.Clone(old.Records)
		b.rrsets[key] = &old
	}
	return b.rrsets[key]
}

// inSet reports whether a stored record has r's set identifier.
func (r *record) inSet(text string) bool {
	_, set := cutSetIdentifier(text)
	return set == r.Set
}

// removePlain removes the data with r's set identifier from its RRset.
func (b *batchBuilder) removePlain(r record) {
	rrset := b.editableRRset(r)
	rrset.Records = slices.DeleteFunc(rrset.Records, r.inSet)
}

// addPlain adds an unsteered record to its RRset. It refuses to replace different data with the same set identifier.
func (b *batchBuilder) addPlain(r record) error {
	if r.Set != "" && r.Type != "TXT" {
		return errors.New("only A, AAAA and CNAME records can have a set identifier")
	}

	var texts []string
	for _, target := range r.Targets {
		text, err := targetToRData(r.Type, target)
		if err != nil {
			return fmt.Errorf("target %q: %w", target, err)
		}
		if r.Set != "" {
			text += setMarker + url.QueryEscape(r.Set) + `"`
		}
		texts = append(texts, text)
	}

	rrset := b.editableRRset(r)
	if slices.ContainsFunc(rrset.Records, func(old string) bool { return r.inSet(old) && !slices.Contains(texts, old) }) {
		return errors.New("the record already exists with other data, so ExternalDNS may not overwrite it; to let ExternalDNS take over, delete the existing record with meridian zone unset")
	}

	rrset.Records = append(slices.DeleteFunc(rrset.Records, r.inSet), texts...)
	rrset.Ttl = cmp.Or(r.TTL, defaultTTL)
	return nil
}

// addUpdate adds the change of one RRset to a zone's edit, on condition that the RRset still equals old.
func addUpdate(to *api.ZoneEdit, key rrsetKey, old, now api.RRset) {
	condition := api.Prerequisite{Require: "rrsetEquals", Name: key.name + ".", Type: key.typ, Records: old.Records}
	if len(old.Records) == 0 {
		condition.Require = "rrsetAbsent"
	}
	update := api.Update{Op: "deleteRRset", Name: condition.Name, Type: key.typ}
	if len(now.Records) > 0 {
		update.Op = "replace"
		update.Ttl = &now.Ttl
		update.Records = now.Records
	}

	to.Prerequisites = append(to.Prerequisites, condition)
	to.Updates = append(to.Updates, update)
}
