package assess

import "time"

// Before is like [Suspects.Find], but returns the revision and the sentence that names it.
//
// Deprecated: Use [Suspects.Find].
func (x *Suspects) Before(began time.Time, target string, services []string) (revision uint64, text string) {
	found := x.Find(began, target, services)
	return found.Revision, found.String()
}
