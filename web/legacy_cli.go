package web

import (
	"bytes"
	"encoding/json"
	"net/http"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// isLegacyCLI reports whether a request comes from the program of 0.7.0 or earlier, which is also the ExternalDNS
// provider. Later ones have another User-Agent.
func isLegacyCLI(r *http.Request) bool { return r.UserAgent() == "meridian" }

// readableBy returns the state as the caller can decode it. A legacy CLI would fail on every monitor and pool because of
// one "off", so it gets the monitors without that, which probe alike.
func readableBy(r *http.Request, state *policy.State) *policy.State {
	if !isLegacyCLI(r) {
		return state
	}

	readable := state.Clone()
	for name, o := range state.Monitors.All {
		if o.Spec.ConfirmOff || o.Spec.MaxFailureRateOff {
			o.Spec.ConfirmOff, o.Spec.MaxFailureRateOff = false, false
			readable.Monitors.Set(name, o)
		}
	}
	return readable
}

// isLegacyDeletion reports whether a document comes from a legacy CLI's "meridian delete", which sends the configuration
// without the deleted objects. Unlike a file, it is exactly what json.Marshal returns.
func isLegacyDeletion(r *http.Request, params api.PutConfigParams, doc *policy.Config, data []byte) bool {
	if !isLegacyCLI(r) || params.Merge || params.IfMatch == "" || !bytes.HasSuffix(data, []byte("}")) {
		return false
	}

	text, err := json.Marshal(doc)
	return err == nil && bytes.Equal(text, data)
}

// restoreOff gives the monitors of a legacy deletion back what readableBy has taken.
func restoreOff(doc *policy.Config, state *policy.State) {
	for i := range doc.Monitors {
		m := &doc.Monitors[i]
		if o := state.Monitors.Ref(m.Name); o != nil {
			m.ConfirmOff, m.MaxFailureRateOff = o.Spec.ConfirmOff, o.Spec.MaxFailureRateOff
		}
	}
}
