package change

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// Limits that keep the refusal of a deletion to a few lines.
const (
	maxUsersListed   = 5  // of one object
	maxObjectsListed = 10 // that are in use, and again for other problems
)

// ExplainDeletions rewrites the validation error of c, a whole configuration that is to replace that of before. All
// references to an object that c deletes become one problem, which names the object's users and points to the first
// reference. If c deletes nothing that is in use, it returns err.
func ExplainDeletions(err error, before *policy.State, c *policy.Config) error {
	refusal, ok := errors.AsType[*apierr.Error](err)
	if !ok || !slices.ContainsFunc(refusal.Problems, func(p apierr.Problem) bool { return p.Missing() != "" }) {
		return err
	}

	problems, incomplete := refusal.Problems, apierr.Problems(refusal.Problems).Incomplete()
	if incomplete {
		problems = problems[:len(problems)-1]
	}

	var deleted []string
	var others []apierr.Problem
	users, first := map[string][]string{}, map[string]string{}
	owners, userAt := deletedObjects(before, c), objectLocator(c)
	for _, p := range problems {
		missing := p.Missing()
		if policy.IsEndpointID(missing) {
			missing = "pool/" + policy.PoolOf(missing)
		}

		object := owners[missing]
		if object == "" {
			others = append(others, p)
			continue
		}
		if users[object] == nil {
			deleted, first[object] = append(deleted, object), p.Pointer
		}
		if user := userAt(p.Pointer); !slices.Contains(users[object], user) {
			users[object] = append(users[object], user)
		}
	}

	if len(deleted) == 0 {
		return err
	}

	var list apierr.Problems
	for _, object := range deleted[:min(len(deleted), maxObjectsListed)] {
		text := message.List(users[object], maxUsersListed)
		if incomplete {
			text += ", and possibly others"
		}
		list.AddCoded(message.InUse, first[object], "%s is in use by %s; remove those references first", object, text)
	}

	if n := len(deleted) - maxObjectsListed; n > 0 {
		list.AddCoded(message.InUse, "", "%d more objects are also still in use, so they cannot be deleted either", n)
	}

	list = append(list, others[:min(len(others), maxObjectsListed)]...)
	if len(others) > maxObjectsListed {
		list.Add("", "more errors are not shown; fix the listed ones first, because they may be causing the rest")
	}
	return apierr.New(apierr.Invalid, message.Constant("cannot delete objects that are still in use"), list...).WithCode(message.InUse)
}

// deletedObjects returns the IDs of the objects that are in before but not in c, by each ID that can refer to them. Only
// a service has several, one for each of its names.
func deletedObjects(before *policy.State, c *policy.Config) map[string]string {
	owners := map[string]string{}
	for _, k := range policy.ObjectKinds {
		kept := map[string]bool{}
		for name := range k.In(c) {
			kept[name] = true
		}

		for name := range k.Keys(before) {
			if kept[name] {
				continue
			}

			id := k.ID + "/" + name
			owners[id] = id
			if k.ID == "service" {
				for _, n := range before.Services.Ref(name).Spec.Owners() {
					owners["service/"+n.String()] = id
				}
			}
		}
	}

	return owners
}

// objectLocator returns a function that gives the ID of the object that a JSON pointer into c lies in.
func objectLocator(c *policy.Config) func(pointer string) string {
	ids := map[string]string{} // by pointer
	for _, k := range policy.ObjectKinds {
		for i, name := range k.Names(c) {
			ids[fmt.Sprintf("%s/%d", k.List, i)] = k.ID + "/" + name
		}
	}

	return func(pointer string) string {
		if parts := strings.SplitN(pointer, "/", 4); len(parts) >= 3 && ids[parts[1]+"/"+parts[2]] != "" {
			return ids[parts[1]+"/"+parts[2]]
		}
		return pointer
	}
}

// checkUsers rejects deleting an object that has several users, and names them. The caller must go on to reject an
// object with any user, in the words that levels below feature.Codes store.
func (tx *txn) checkUsers(object string, users []string) error {
	if len(users) < 2 || tx.Feature < feature.Codes {
		return nil
	}
	return apierr.Errorf(apierr.Conflict, "%s is in use by %s; remove those references first", object, message.List(users, maxUsersListed)).
		WithSentence(message.InUse)
}

// secretUsers returns the sorted IDs of the objects that refer to a secret.
func secretUsers(s *policy.State, secret string) (users []string) {
	for _, u := range impact.Uses(s) {
		if u.Secret == secret {
			users = append(users, u.Object)
		}
	}
	slices.Sort(users)
	return slices.Compact(users)
}

// servicesSteering returns the IDs of the services that steer a name for which match is true.
func servicesSteering(s *policy.State, match func(dnszone.Name) bool) (ids []string) {
	for id, o := range s.Services.Refs {
		if slices.ContainsFunc(o.Spec.Owners(), match) {
			ids = append(ids, "service/"+id)
		}
	}
	return ids
}

// servicesInZones returns the IDs of the services that steer a name in one of the secondary zones.
func servicesInZones(s *policy.State, zones []policy.SecondaryZoneState) []string {
	names := map[dnszone.Name]bool{}
	for _, f := range zones {
		names[f.Zone] = true
	}
	return servicesSteering(s, func(n dnszone.Name) bool {
		z := s.ZoneFor(n)
		return z != nil && names[z.Name]
	})
}
