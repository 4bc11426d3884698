package change

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
)

// GeolocationObject is the ID of the setting Config.Geolocation in plans, scopes and the audit log.
const GeolocationObject = "setting/geolocation"

// geolocationTable audits the choice of built-in data. It has no set function, so rollbacks leave it alone.
var geolocationTable = auditTable{
	prefix: GeolocationObject,
	touched: func(was, is *policy.State) []string {
		if was.Cluster.ID == "" || was.Geolocation() == is.Geolocation() { // a bootstrap switches nothing
			return nil
		}
		return []string{""}
	},
	value: func(s *policy.State, _ string) json.RawMessage { return mustJSON(s.Geolocation()) },
}

// putGeolocation selects the built-in data that a document names, and reports whether that is a switch.
func (tx *txn) putGeolocation(data string) (switched bool, err error) {
	if data == "" {
		return false, nil
	}

	setting := policy.Config{Geolocation: data}
	if err := CheckFeatureLevel(tx.State, PutConfig{Config: setting}); err != nil {
		return false, err
	}
	if err := setting.Validate(); err != nil || data == tx.Geolocation() {
		return false, err
	}

	tx.Cluster.Geolocation = data
	return true, nil
}
