package web

import (
	"crypto/rand"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// chosenTokenPattern matches text that is long enough to hold 256 bits.
var chosenTokenPattern = regexp.MustCompile(`^[!-~]{43,200}$`)

// GetRekey responds with the progress of the latest rekey and, unless it runs, with a preview of the next.
func (s *server) GetRekey(c *gin.Context) {
	state := s.cfg.Node.State()
	rekey := rekeyProgress(state)
	if rekey.Running {
		s.writeJSON(c, http.StatusOK, rekey)
		return
	}

	cluster := s.cfg.Node.Cluster(c.Request.Context())
	rekey.Members = rekeyMembers(state, cluster)
	rekey.LeftOut = countLeftOut(state)
	rekey.Exposed = status.Exposures(state, cluster, s.actorName)

	var err error
	if rekey.Replaces, err = s.tryRekey(c, state, cluster); err != nil {
		rekey.Refusal = err.Error()
	}
	s.writeJSON(c, http.StatusOK, rekey)
}

// StartRekey begins to replace the cluster's keys.
func (s *server) StartRekey(c *gin.Context, params api.StartRekeyParams) {
	ch, err := s.readRekey(c, params.IdempotencyKey)
	if state := s.cfg.Node.State(); err == nil && !state.Requests.Has(ch.Request) {
		err = checkRekey(state, s.cfg.Node.Cluster(c.Request.Context()))
	}

	if err != nil {
		s.writeError(c, err)
		return
	}
	s.proposeAndRespond(c, http.StatusOK, ch)
}

// readRekey returns the change that a request to StartRekey asks for.
func (s *server) readRekey(c *gin.Context, key string) (ch change.Change, err error) {
	var in api.RekeyStart
	data, err := readJSON(c, maxSmallBody, &in)
	if err != nil {
		return ch, err
	}
	if !chosenTokenPattern.MatchString(in.Token) {
		return ch, apierr.Errorf(apierr.Invalid, "token must be 43 to 200 random ASCII characters without spaces; make one with openssl rand -hex 32")
	}

	if ch, err = s.newChange(c, "", key, sha256Sum(data)); err != nil { // the state gets the token's hash anyway
		return ch, err
	}

	ch.Body, err = s.rekeyBody(c, in)
	return ch, err
}

func (s *server) rekeyBody(c *gin.Context, in api.RekeyStart) (change.StartRekey, error) {
	id, hash := policy.HashToken(in.Token)
	token := policy.Token{ID: id, Name: policy.FirstTokenName, Hash: hash, Role: policy.RoleAdmin, CreatedBy: c.GetString(actorKey)}

	joinKey, err := s.cfg.Node.SealJoinKey(token.ID, in.Token)
	return change.StartRekey{Members: in.Members, Token: change.PutToken{Token: token, JoinKey: joinKey}}, err
}

// tryRekey returns the IDs of the tokens that a rekey with all members would delete now, or its error.
func (s *server) tryRekey(c *gin.Context, state *policy.State, cluster policy.ClusterStatus) (deleted []string, _ error) {
	if err := checkRekey(state, cluster); err != nil {
		return nil, err
	}
	if cluster.Leader == "" {
		return nil, apierr.Errorf(apierr.Unavailable, "%s has no leader; see meridian cluster status", cluster.Node)
	}

	in := api.RekeyStart{Token: rand.Text()}
	for id := range state.Members.Refs {
		in.Members = append(in.Members, id)
	}

	body, err := s.rekeyBody(c, in)
	if err != nil {
		return nil, err
	}

	next, _, err := s.dryRunOn(state, change.Change{Actor: c.GetString(actorKey), Body: body})
	if err != nil {
		return nil, err
	}

	for id, t := range state.Tokens.All {
		if !next.Tokens.Has(id) && !t.Expired(state.Clock) {
			deleted = append(deleted, id)
		}
	}
	return deleted, nil
}

// checkRekey returns an error if the feature level is too low, or a voter is silent or behind. That voter may be the lost
// node, or may not have heard of its removal.
func checkRekey(state *policy.State, cluster policy.ClusterStatus) error {
	if err := change.CheckFeatureLevel(state, change.StartRekey{}); err != nil {
		return err
	}
	if cluster.Problem != "" {
		return apierr.Errorf(apierr.Unavailable, "use another node than %s: %s", cluster.Node, cluster.Problem)
	}

	var silent []string
	for _, m := range rekeyMembers(state, cluster) {
		member, _ := state.Members.Get(m.Id)
		if m.Silent && member.Voter && !member.Agent && !member.Edge {
			silent = append(silent, m.Node)
		}
	}

	switch {
	case len(silent) == 0:
		return checkVotersFollow(cluster)
	case cluster.Leader == "":
		return apierr.Errorf(apierr.Conflict, "cannot rekey while there is no leader and a voter is silent: %s. Wait until a majority is back, or remove the lost nodes with meridian recover", strings.Join(silent, ", "))
	}
	return apierr.Errorf(apierr.Conflict, "cannot rekey while a voter is silent: %s. Wait until it is back, or remove it with meridian cluster remove %s --evict", strings.Join(silent, ", "), silent[0])
}

// checkVotersFollow returns an error if a voter misses changes. It would hold up a rekey while the old keys still work.
func checkVotersFollow(cluster policy.ClusterStatus) error {
	for _, m := range cluster.Members {
		if m.Voter && m.MissesChanges() {
			return apierr.Errorf(apierr.Conflict, "cannot rekey while the voter %[1]s is behind the cluster; see meridian cluster status. "+
				"Wait until it has caught up, or remove it with meridian cluster remove %[1]s --evict", m.Node)
		}
	}
	return nil
}

// rekeyProgress returns the part of the status that describes the latest rekey.
func rekeyProgress(state *policy.State) api.RekeyStatus {
	r := state.Cluster.Rekey
	if r == nil {
		return api.RekeyStatus{Pending: []string{}}
	}

	rekey := api.RekeyStatus{
		Generation: r.Generation, Running: r.Running(), Step: string(r.Step), Pending: []string{},
		StartedBy: r.StartedBy, StartedAt: time.Unix(0, r.StartedAt).UTC(),
	}
	if !r.Running() {
		rekey.FinishedAt = time.Unix(0, r.FinishedAt).UTC()
	}

	for _, m := range state.RekeyPending() {
		rekey.Pending = append(rekey.Pending, m.Node)
	}
	slices.Sort(rekey.Pending)
	return rekey
}

// rekeyMembers returns all members, sorted by label.
func rekeyMembers(state *policy.State, cluster policy.ClusterStatus) (list []api.RekeyMember) {
	replies := map[string]policy.MemberStatus{}
	for _, m := range cluster.Members {
		replies[m.ID] = m
	}

	for id, m := range state.Members.All {
		member := api.RekeyMember{Id: id, Node: m.Node, Region: m.Region, Role: "voter", Cluster: m.Cluster, Silent: !replies[id].Reachable}
		switch {
		case m.Agent:
			member.Role = "agent"
		case m.Edge:
			member.Role = "edge"
		case !m.Voter:
			member.Role = "non-voter"
		}

		if b := replies[id].Backups; b != nil {
			member.TakesBackups = true
			if b.Current && b.Generation == state.Cluster.Generation() {
				member.Backup = b.File
			}
			if b.Passphrase == policy.PassphraseCluster {
				member.PassphraseFile = b.PassphraseFile
			}
		}
		list = append(list, member)
	}

	slices.SortFunc(list, func(a, b api.RekeyMember) int { return strings.Compare(a.Node, b.Node) })
	return list
}

// countLeftOut returns how many nodes may still rejoin after a recovery. One that has rejoined has kept its key.
func countLeftOut(state *policy.State) int {
	keys := map[string]bool{}
	for _, key := range state.Cluster.MemberKeys {
		keys[string(key.Public)] = true
	}

	for id := range state.Members.Refs {
		delete(keys, string(state.Cluster.MemberKeys[id].Public))
	}
	return len(keys)
}
