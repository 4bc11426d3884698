package assess

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/auditlog"
)

// isLegacyUndo reports whether an entry is an undo from below feature.Undos, which only its reason marks.
func isLegacyUndo(e *auditlog.Entry) bool { return strings.HasPrefix(e.Reason, "undo revision ") }
