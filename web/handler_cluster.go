package web

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/gin-gonic/gin"

	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/upgrade"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/async"
)

// GetCluster responds with this node's view of the members and their progress.
func (s *server) GetCluster(c *gin.Context) {
	ctx := c.Request.Context()
	notes := async.Go(func() []string { return sourceNotes(s.sources(ctx)) })

	status := s.cfg.Node.Cluster(ctx)
	status.Notes = slices.Concat(status.Notes, notes())
	if status.Members == nil {
		status.Members = []policy.MemberStatus{}
	}
	c.Header("X-Index", strconv.FormatUint(s.cfg.Node.State().Index, 10))
	s.writeJSON(c, http.StatusOK, status)
}

// GetStats responds with the traffic statistics of every node.
func (s *server) GetStats(c *gin.Context) {
	stats := s.cfg.Node.Stats(c.Request.Context())
	c.Header("X-Index", strconv.FormatUint(stats.Index, 10))
	s.writeJSON(c, http.StatusOK, stats)
}

// PreviewUpgrade responds with the services whose answers UpgradeCluster would change, the controls whose clients it
// would move, and the safety rule that it would add.
func (s *server) PreviewUpgrade(c *gin.Context) {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		s.writeError(c, err)
		return
	}

	warnings, err := snap.UpgradeWarnings(feature.Latest)
	if err != nil {
		s.writeError(c, err)
		return
	}

	services, err := upgrade.Preview(snap, s.cfg.Node.State(), feature.Latest)
	if err != nil {
		s.writeError(c, err)
		return
	}

	preview := api.UpgradePreview{Level: feature.Latest, Warnings: append([]string{}, warnings...)}
	if rule, ok := change.MissingKeepNames(s.cfg.Node.State()); ok {
		preview.Warnings = append(preview.Warnings, fmt.Sprintf("the cluster gets the safety rule %s, which refuses a change that removes over %v of a zone's names, "+
			"every service or all NS records; a job that does so on purpose then needs --override %[1]s, and ExternalDNS --allow-removal", rule.Name, rule.MaxRemoved))
	}

	for _, svc := range services {
		one := api.UpgradedService{Service: svc.ID}
		for _, v := range svc.Changes {
			one.Changes = append(one.Changes, api.UpgradeChange{Text: v.Text, Keep: v.Keep})
		}
		preview.Services = append(preview.Services, one)
	}
	s.writeJSON(c, http.StatusOK, preview)
}

// UpgradeCluster raises the cluster's feature level to that of this version.
func (s *server) UpgradeCluster(c *gin.Context, params api.UpgradeClusterParams) {
	ch, err := s.newChange(c, "", params.IdempotencyKey, nil)
	if f := s.cfg.Node.Cluster(c.Request.Context()).Feature; err == nil && f == nil {
		err = apierr.Errorf(apierr.Unavailable, "this node has not loaded the cluster state yet; use another node")
	} else if err == nil {
		ch.Body, err = change.Upgrade(*f)
	}

	if err != nil {
		s.writeError(c, err)
		return
	}
	s.proposeAndRespond(c, http.StatusOK, ch)
}

// LeaderMover is implemented by a [Node] that can move the cluster's lead.
type LeaderMover interface {
	// StepDown makes the leader from hand over to the node to, and returns the labels of the old and new leaders. Both
	// are labels or IDs. from defaults to the current leader, and to to the voter with the best links.
	StepDown(ctx context.Context, from, to string) (previous, leader string, err error)
}

// StepDown moves the lead to another node.
func (s *server) StepDown(c *gin.Context, params api.StepDownParams) {
	mover, ok := s.cfg.Node.(LeaderMover)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.Unsupported, "this node cannot move the lead"))
		return
	}

	note, err := s.newChange(c, "", c.GetHeader("Idempotency-Key"), nil)
	if err != nil {
		s.writeError(c, err)
		return
	}

	previous, leader, err := mover.StepDown(context.WithoutCancel(c.Request.Context()), params.From, params.To)
	if err != nil {
		s.writeError(c, err)
		return
	}

	if leader != previous {
		s.auditStepDown(c, note, previous, leader)
	}
	s.writeJSON(c, http.StatusOK, api.LeaderChange{Leader: leader, Previous: previous})
}

// auditStepDown records that the lead has moved. It does so afterwards, because the old leader may have been unable to
// commit anything. Until the cluster's feature level allows the entry, only this node's log has the record.
func (s *server) auditStepDown(c *gin.Context, note change.Change, previous, leader string) {
	s.cfg.Log.Info("the lead was moved on request", "from", previous, "to", leader, "actor", note.Actor, "reason", note.Reason)

	note.Body = change.NoteStepDown{Leader: leader}
	note.Override = nil
	if change.CheckFeatureLevel(s.cfg.Node.State(), note.Body) != nil {
		return
	}
	if _, err := s.propose(c, note); err != nil {
		s.cfg.Log.Error("the move of the lead may be missing from the audit log", "actor", note.Actor, "error", err)
	}
}

// stopChecker is implemented by a [Node] that can check whether other nodes run.
type stopChecker interface {
	// StopConfirmation returns the change which states that the nodes with some labels or IDs are off, or an error if
	// one of them is seen to run.
	StopConfirmation(ctx context.Context, names []string) (change.ConfirmStopped, error)
}

// ConfirmStopped records the caller's statement that some silent nodes are off.
func (s *server) ConfirmStopped(c *gin.Context, params api.ConfirmStoppedParams) {
	var in api.StoppedNodes
	data, err := readJSON(c, maxSmallBody, &in)
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch, err := s.newChange(c, "", params.IdempotencyKey, data)
	node, ok := s.cfg.Node.(stopChecker)
	switch {
	case err != nil:
	case !ok:
		err = apierr.Errorf(apierr.Unsupported, "this node cannot check whether other nodes run")
	case len(in.Nodes) == 0:
		err = apierr.Errorf(apierr.Invalid, `name the nodes that are off, as in {"nodes": ["ns3"]}`)
	default:
		ch.Body, err = node.StopConfirmation(c.Request.Context(), in.Nodes)
	}

	if err != nil {
		s.writeError(c, err)
		return
	}
	s.proposeAndRespond(c, http.StatusOK, ch)
}

// forceExpeller is implemented by a [Node] whose Expel refuses a member that still answers DNS queries.
type forceExpeller interface {
	// ForceExpel is like Expel, but does not query the member's DNS address.
	ForceExpel(ctx context.Context, label string, c change.Change) (policy.Outcome, error)
}

// evicter is implemented by a [Node] that can remove a running node.
type evicter interface {
	// Evict is like Expel, but the member may still run. With force, it may be the last one that serves DNS.
	Evict(ctx context.Context, label string, force bool, c change.Change) (policy.Outcome, error)
	// CheckEviction returns the error with which Evict would refuse now.
	CheckEviction(ctx context.Context, label string, force bool) error
}

// previewEviction responds with whether a member could be evicted now.
func (s *server) previewEviction(c *gin.Context, label string, evict, force bool) {
	node, ok := s.cfg.Node.(evicter)
	if !ok || !evict {
		s.writeError(c, apierr.Errorf(apierr.Invalid, "this node cannot check that removal in advance; dryRun needs evict"))
		return
	}

	if err := node.CheckEviction(c.Request.Context(), label, force); err != nil {
		s.writeError(c, err)
		return
	}
	c.Status(http.StatusNoContent)
}

// RemoveMember permanently removes a member from the cluster.
func (s *server) RemoveMember(c *gin.Context, label string, params api.RemoveMemberParams) {
	ch, err := s.newChange(c, "", params.IdempotencyKey, nil)
	if err != nil {
		s.writeError(c, err)
		return
	}

	force := params.Force != nil && *params.Force
	evict := params.Evict != nil && *params.Evict
	if params.DryRun != nil && *params.DryRun {
		s.previewEviction(c, label, evict, force)
		return
	}

	expel := s.cfg.Node.Expel
	if node, ok := s.cfg.Node.(forceExpeller); ok && force {
		expel = node.ForceExpel
	}
	if node, ok := s.cfg.Node.(evicter); ok && evict {
		expel = func(ctx context.Context, label string, ch change.Change) (policy.Outcome, error) {
			return node.Evict(ctx, label, force, ch)
		}
	}

	out, done := s.cfg.Node.State().Requests.Get(ch.Request)
	if done && ch.Request != "" { // a retry: the member has already been removed
		out.Replayed = true
	} else {
		out, err = expel(context.WithoutCancel(c.Request.Context()), label, ch)
	}

	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, s.awaitPublication(c, out))
}
