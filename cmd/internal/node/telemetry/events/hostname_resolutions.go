package events

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// emitResolutions emits events for hostnames whose addresses changed, or that stopped or resumed resolving.
func (log *Log) emitResolutions(old, next *policy.State) {
	for _, key := range next.Resolutions.Touched(old.Resolutions) {
		r, ok := next.Resolutions.Get(key)
		if !ok {
			continue
		}

		was, _ := old.Resolutions.Get(key)
		text := ""
		switch {
		case r.Failing != 0 && was.Failing == 0:
			text = r.Problem()
		case !slices.Equal(r.Addresses, was.Addresses):
			text = fmt.Sprintf("%s resolves to %s", r.Name, addressList(r.Addresses))
			if len(was.Addresses) > 0 {
				text += ", previously " + addressList(was.Addresses)
			}
		case r.Failing == 0 && was.Failing != 0:
			text = fmt.Sprintf("%s resolves again, to the same addresses", r.Name)
		}

		if text != "" {
			log.Emit(notification.Event{Type: "hostname", Index: next.Index, Object: "hostname/" + r.Name.String(), Data: r, Text: text})
		}
	}
}

// addressList joins addresses with commas.
func addressList(list []netip.Addr) string {
	texts := make([]string, len(list))
	for i, a := range list {
		texts[i] = a.String()
	}
	return strings.Join(texts, ", ")
}
