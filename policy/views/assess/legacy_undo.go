package assess

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// isLegacyUndo reports whether an entry may be an undo from below feature.Undos, which only its reason marks. An entry
// does not record its level, so a later one with such a reason counts too.
func isLegacyUndo(e *auditlog.Entry) bool { return strings.HasPrefix(e.Reason, "undo revision ") }
