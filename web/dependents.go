package web

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/cowtree"
)

// maxListedNames limits the endpoints or services that a warning lists by name.
const maxListedNames = 5

// dependentWarnings warns of the endpoints and services that use a changed monitor, pool or template. Their health or
// answers may change although the document does not mention them.
func dependentWarnings(before, after *policy.State) (list []string) {
	if monitors := changedObjects(before.Monitors, after.Monitors); len(monitors) > 0 {
		checked := map[string][]string{}
		pools := map[string][]string{}
		for _, c := range before.Checks() {
			if monitors[c.Monitor.Name] {
				endpoint := strings.TrimPrefix(c.Endpoint, "endpoint/")
				checked[c.Monitor.Name] = append(checked[c.Monitor.Name], endpoint)
				pool, _, _ := strings.Cut(endpoint, "/")
				pools[c.Monitor.Name] = append(pools[c.Monitor.Name], pool)
			}
		}

		for _, name := range slices.Sorted(maps.Keys(checked)) {
			text := fmt.Sprintf("the change to monitor %s affects %s", name, formatNames(checked[name], "endpoint"))
			if services := servicesUsingPools(before, pools[name]); len(services) > 0 {
				text += " of " + formatNames(services, "service")
			}
			list = append(list, text+": their health may change")
		}
	}

	for _, name := range slices.Sorted(maps.Keys(changedObjects(before.Pools, after.Pools))) {
		if services := servicesUsingPools(before, []string{name}); len(services) > 0 {
			list = append(list, fmt.Sprintf("the change to pool %s affects %s", name, formatNames(services, "service")))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(changedObjects(before.Templates, after.Templates))) {
		var services []string
		for id, o := range before.Services.All {
			for side := range o.Spec.Sides {
				if usesTemplate(before, &side.Steer, name, 0) || (side.LastResort != nil && usesTemplate(before, &side.LastResort.Steering, name, 0)) {
					services = append(services, id)
					break
				}
			}
		}

		if len(services) > 0 {
			list = append(list, fmt.Sprintf("the change to template %s affects %s", name, formatNames(services, "service")))
		}
	}

	return list
}

// changedObjects returns the names of the objects that are in both tables and differ.
func changedObjects[T any](before, after *cowtree.Tree[policy.Object[T]]) map[string]bool {
	list := map[string]bool{}
	for name, o := range before.All {
		if now, ok := after.Get(name); ok && now.Rev != o.Rev && !reflect.DeepEqual(now.Spec, o.Spec) {
			list[name] = true
		}
	}
	return list
}

// servicesUsingPools returns the services whose steering trees contain any of the pools.
func servicesUsingPools(s *policy.State, pools []string) (list []string) {
	for id, o := range s.Services.All {
		for pool := range s.PoolsOf(&o.Spec) {
			if slices.Contains(pools, pool) {
				list = append(list, id)
				break
			}
		}
	}
	return list
}

// usesTemplate reports whether a steering tree refers to the named template, directly or indirectly.
func usesTemplate(s *policy.State, t *policy.Steering, name string, depth int) bool {
	switch {
	case t == nil || depth > policy.MaxDepth:
		return false
	case t.Template == name:
		return true
	case t.Template != "" && usesTemplate(s, s.Template(t.Template), name, depth+1):
		return true
	}

	_, children := t.Kind()
	for i := range children {
		if usesTemplate(s, &children[i].Steering, name, depth+1) {
			return true
		}
	}
	return t.LastResort != nil && usesTemplate(s, &t.LastResort.Steering, name, depth+1)
}

// formatNames formats names as "service a", "services a and b" or "services a, b, c and 4 more". It sorts names in
// place.
func formatNames(names []string, noun string) string {
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == 1 {
		return noun + " " + names[0]
	}
	if n := len(names) - maxListedNames; n > 0 {
		return fmt.Sprintf("%ss %s and %d more", noun, strings.Join(names[:maxListedNames], ", "), n)
	}
	return noun + "s " + strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}
