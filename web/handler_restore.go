package web

import (
	"crypto/sha256"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// Restore replaces the cluster's state with that of a backup, or previews doing so.
func (s *server) Restore(c *gin.Context, params api.RestoreParams) {
	state := s.cfg.Node.State()
	options, err := accessOptions(state, params)
	if err != nil {
		s.writeError(c, err)
		return
	}

	from, h, sum, err := readBackup(c, state)
	var opener backupOpener
	if err == nil {
		opener, err = s.openBackup(c, state, from, h, params.XPassphrase)
	}

	var warnings []string
	if err == nil {
		warnings, err = s.resealCredentials(from, h, opener, options.RestoresAccess(state), params)
	}

	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, params.IfMatch, params.IdempotencyKey, sum)
	}

	var body change.Restore
	if err == nil {
		body, err = change.NewRestore(from, h)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	var codes []api.WarningCode
	if opener.retired {
		warnings = append(warnings, retiredWarning)
		codes = []api.WarningCode{{Code: message.BackupRetired, Message: retiredWarning}}
	}

	warnings = append(warnings, opener.warnings...)
	warnings = append(warnings, activationWarnings(state, from)...)
	body.Access = options.Access
	body.SkipAccess = options.SkipAccess
	body.Controls = params.Controls != nil && *params.Controls
	body.Force = params.Force
	ch.Body = body
	if params.DryRun {
		forced := body
		forced.Force = true
		s.planRestore(c, state, from, ch, forced, warnings, codes)
		return
	}

	if out, ok := s.proposeOrAbort(c, ch); ok {
		r := s.awaitPublication(c, out)
		next := s.cfg.Node.State()
		for _, text := range movedNameservers(state, next) {
			r.Warnings = append(r.Warnings, text)
			r.WarningCodes = append(r.WarningCodes, api.WarningCode{Code: message.NameserverMoved, Message: text})
		}

		r.WarningCodes = append(codes, r.WarningCodes...)
		r.Warnings = append(append(warnings, r.Warnings...), s.snapshotWarnings(c)...)
		s.writeJSON(c, http.StatusOK, restoreResult{r, s.restoreTodo(state, next, from, body)})
	}
}

// restoreResult is the api.ConfigResult of a restore.
type restoreResult struct {
	api.WriteResult
	Todo []string `json:"todo,omitempty"`
}

// accessOptions returns a restore with only the fields about access set. SkipAccess needs a feature level, so it is set
// only where it makes a difference.
func accessOptions(state *policy.State, params api.RestoreParams) (change.Restore, error) {
	skip := params.SkipAccess != nil && *params.SkipAccess
	if skip && params.Access {
		return change.Restore{}, apierr.Errorf(badRequest, "access and skipAccess contradict each other; set only one")
	}
	if !skip || !change.NeverConfigured(state) {
		return change.Restore{Access: params.Access}, nil
	}

	options := change.Restore{SkipAccess: true}
	return options, change.CheckProposal(state, options)
}

// ResumeDrillSchedules lets the scheduled drills that a restore has paused start again.
func (s *server) ResumeDrillSchedules(c *gin.Context, params api.ResumeDrillSchedulesParams) {
	s.proposeBody(c, "", params.IdempotencyKey, nil, change.ResumeSchedules{})
}

// planRestore responds with a preview of a restore.
func (s *server) planRestore(c *gin.Context, state, from *policy.State, ch change.Change, forced change.Restore, warnings []string, codes []api.WarningCode) {
	next, out, err := s.dryRunForced(state, ch, forced)
	var r planResponse
	if err == nil {
		for _, text := range movedNameservers(state, next) {
			out.Warn(message.Coded(message.NameserverMoved, "%s", text))
		}
		r, err = s.buildPlan(c.Request.Context(), state, next, out, state.Revision)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	for _, e := range change.NonConfigEdits(state, next) {
		r.Changes = append(r.Changes, renderAuditEdit(e, change.AuditedValue(next, e))...)
	}

	r.WarningCodes = append(codes, r.WarningCodes...)
	r.Warnings = append(warnings, r.Warnings...)
	r.Todo = s.restoreTodo(state, next, from, forced)
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, r)
}

// movedNameservers warns of the nameservers that a restore points at former addresses of nodes. In a new cluster, that is
// to be expected, and restoreTodo names them.
func movedNameservers(before, after *policy.State) (warnings []string) {
	if change.NeverConfigured(before) {
		return nil
	}

	known := map[[3]string]bool{}
	key := func(s assess.StaleNameserver) [3]string { return [3]string{string(s.Zone), string(s.Name), s.Host} }
	for _, s := range assess.NameserversOf(before).Stale {
		known[key(s)] = true
	}

	servers := assess.NameserversOf(after)
	servers.Stale = slices.DeleteFunc(servers.Stale, func(s assess.StaleNameserver) bool { return known[key(s)] })
	for _, f := range servers.Findings() {
		if f.Code == assess.NameserverMoved {
			warnings = append(warnings, "after the restore, the "+strings.TrimPrefix(f.String(), "The "))
		}
	}
	return warnings
}

// readBackup parses and validates the body as a backup. It also returns the body's SHA-256 hash.
func readBackup(c *gin.Context, state *policy.State) (*policy.State, backup.Header, []byte, error) {
	if _, err := contentType(c.Request, mediaBinary); err != nil {
		return nil, backup.Header{}, nil, err
	}

	sum := sha256.New()
	body := &errorKeeper{r: io.TeeReader(http.MaxBytesReader(c.Writer, c.Request.Body, backup.MaxSize), sum)}
	from, h, err := change.ReadBackupWithin(body, state.Feature, budgetOf(c).charge)
	if body.err != nil { // the read error is more precise than the resulting parse error
		var large *http.MaxBytesError
		if err = body.err; !errors.As(err, &large) {
			err = apierr.Errorf(badRequest, "the request body is incomplete: %v", err)
		}
	}

	if err == nil {
		err = validateBackupZones(from, state)
	}
	return from, h, sum.Sum(nil), err
}

// validateBackupZones checks the records that are in the backup from, but not in state, against the rules for zone
// files.
func validateBackupZones(from, state *policy.State) error {
	change.ShareZoneStructure(from, state)
	var p apierr.Problems
	for key, z := range from.Zones.All {
		if from.Fetched.Has(key) { // a secondary zone's records are served as received
			continue
		}

		now, _ := state.Zones.Get(key)
		var last dnszone.Name
		change.ZoneDiff(now, z, func(name dnszone.Name, _, set *dnszone.RRset) {
			if len(p) >= maxBackupProblems {
				return
			}

			if set != nil {
				for _, data := range set.Data {
					if _, err := zonefile.FormatRData(set.Type, data); err != nil {
						p.Add("", "%s has a record that cannot be read: %v", name, err)
					}
				}
			}

			if name != last { // these rules concern all RRsets of a name together
				last = name
				for _, m := range zonefile.NameErrors(z, name) {
					p.Add("", "%s", m)
				}
			}
		})
	}

	return p.Err("the backup contains invalid zones")
}

// maxBackupProblems is the number of errors after which validateBackupZones stops.
const maxBackupProblems = 20
