package change

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

// tsigPrefix starts the ID of a TSIG key in the audit log.
const tsigPrefix = "tsig/"

// tsigTable presents TSIG keys to the audit log: by name, and with checksums in place of sealed secrets.
var tsigTable = auditTable{
	prefix: tsigPrefix,
	touched: func(was, is *policy.State) (names []string) {
		for _, key := range is.TSIGKeys.Touched(was.TSIGKeys) {
			names = append(names, policy.NameOfKey(key).String())
		}
		return names
	},
	value: func(s *policy.State, text string) json.RawMessage {
		name, err := policy.ParseName(text)
		k, ok := s.TSIGKeys.Get(name.Key())
		if err != nil || !ok {
			return nil
		}
		return mustJSON(map[string]any{
			"name": k.Name, "algorithm": k.Algorithm, "sealed": policy.AuditSum(k.Sealed), "rolling": len(k.Previous) > 0,
			"grants": zonefile.FormatGrants(k.Grants), "updatesPerMinute": k.UpdateRate(), "skipReview": k.SkipReview,
		})
	},
	count: func(s *policy.State) int { return s.TSIGKeys.Len() },
}
