package breakglass

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

const (
	maxLocalControls = 100

	tokenPrefix = "mbg_"
	tokenLength = len(tokenPrefix) + 43 // 32 bytes in base64
)

// changeTimeout is how long a change of the local drains waits for publication and for the disk.
const changeTimeout = 2 * time.Second

// Controller lets the holder of this node's break-glass token drain targets, and suspend the cluster's drains, on this
// node alone while it is behind. The token and the drains are local files, and never go through Raft.
type Controller struct {
	*datadir.AuditLog // records break-glass actions and refused calls
	Label             string
	Witness           bool
	Dir               *datadir.Dir
	Log               *slog.Logger
	Now               func() time.Time
	State             func() *policy.State
	Leader            func() string // returns the leader's label, or "" if this node is behind
	CaughtUp          func() bool   // reports whether this node is confirmed to be up to date
	Publish           func(ctx context.Context, list []policy.Control) error
	tokenHash         [sha256.Size]byte
	changeMu          sync.Mutex // serializes changes to the drains
	diskMu            sync.Mutex // serializes writes of the file
	mu                sync.Mutex
	controls          []policy.Control
	suspended         []suspension
}

// Load reads the token, creating it on the first start, and the saved drains. Damage to either never stops the node
// from starting.
func (ctl *Controller) Load() {
	text, err := ctl.Dir.Read(datadir.BreakGlassTokenFile)
	token := strings.TrimSpace(string(text))
	if len(token) != tokenLength {
		if err != nil || token != "" {
			ctl.Log.Error("the break-glass token was damaged and has been replaced", "file", ctl.Dir.Path(datadir.BreakGlassTokenFile), "error", err)
		}
		token = tokenPrefix + base64.RawURLEncoding.EncodeToString(datadir.RandomBytes(32))
		if err := ctl.Dir.ReplaceDamaged(datadir.BreakGlassTokenFile, []byte(token+"\n")); err != nil {
			ctl.Log.Error("could not save the break-glass token, so it is unavailable until the next start", "error", err)
		}
	}

	ctl.tokenHash = sha256.Sum256([]byte(token))
	ctl.loadSuspensions()

	data, err := ctl.Dir.Read(datadir.BreakGlassDrainsFile)
	if err == nil && data == nil {
		return
	}
	if err == nil {
		ctl.controls, err = decodeControls(data)
	}
	if err == nil {
		return
	}

	ctl.Log.Error("this node's local drains are damaged and not in effect; create them again", "kept in", ctl.Dir.Path(datadir.BreakGlassDrainsFile+datadir.DamagedSuffix), "error", err)
	if data, err = encodeControls(ctl.controls); err == nil {
		err = ctl.Dir.ReplaceDamaged(datadir.BreakGlassDrainsFile, data)
	}
	if err != nil {
		ctl.Log.Error("could not save this node's local drains; a restart will end them", "error", err)
	}
}

// storedControl is a drain as stored on disk. It has a checksum because one flipped bit could drain another target.
// Earlier releases neither write nor check it.
type storedControl struct {
	policy.Control
	Sum uint32 `json:"sum,omitempty"`
}

// sum returns a CRC-32 of the control's ID, target, action and expiry.
func (c *storedControl) sum() uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%s %s %s %d", c.ID, c.Target, c.Action, c.ExpiresAt))
}

// encodeControls encodes drains for the file, each with its checksum.
func encodeControls(list []policy.Control) ([]byte, error) {
	kept := make([]storedControl, len(list))
	for i, c := range list {
		kept[i].Control = c
		kept[i].Sum = kept[i].sum()
	}
	return json.Marshal(kept)
}

// decodeControls decodes the file. It returns the intact drains, and an error if any are damaged.
func decodeControls(data []byte) (list []policy.Control, err error) {
	var kept []storedControl
	if err := json.Unmarshal(data, &kept); err != nil {
		return nil, err
	}

	for _, c := range kept {
		if c.Sum != 0 && c.Sum != c.sum() {
			err = fmt.Errorf("the saved copy of drain %s is damaged (wrong checksum) and was not loaded, so that drain no longer keeps %s out of this node's DNS answers", c.ID, c.Target)
			continue
		}
		list = append(list, c.Control)
	}
	return list, err
}

// Node returns the node's label.
func (ctl *Controller) Node() string { return ctl.Label }

// Is reports whether token is this node's break-glass token.
func (ctl *Controller) Is(token string) bool {
	sum := sha256.Sum256([]byte(token))
	return subtle.ConstantTimeCompare(sum[:], ctl.tokenHash[:]) == 1
}

// Controls returns the local drains that are in force.
func (ctl *Controller) Controls() (list []policy.Control) {
	now := ctl.Now().UnixNano()
	for _, c := range ctl.all() {
		if c.ExpiresAt > now {
			list = append(list, c)
		}
	}
	return list
}

// all returns the local drains, including expired ones that have not been removed yet.
func (ctl *Controller) all() []policy.Control {
	ctl.mu.Lock()
	defer ctl.mu.Unlock()
	return ctl.controls
}

// Drain puts a drain in force on this node alone, and returns once the node serves it. If c has the ID of a drain that
// is in force, it returns that one instead. An empty ID is replaced by a random one.
func (ctl *Controller) Drain(ctx context.Context, c policy.Control, duration units.Duration) (policy.Control, error) {
	if ctl.Witness {
		return c, ctl.witnessError()
	}
	if leader := ctl.Leader(); leader != "" {
		return c, apierr.Errorf(apierr.Conflict, "the cluster has a leader (%s) and this node is up to date, so a local drain (an emergency drain on this node only) is not needed: drain with an operator token (meridian drain %s)", leader, c.Target)
	}
	if duration == 0 {
		duration = policy.LocalDrainLife
	}

	switch {
	case duration < 0 || duration > policy.LocalDrainLife:
		return c, apierr.Errorf(apierr.Invalid, "a local drain can last up to %v, not %v", policy.LocalDrainLife, duration)
	case strings.TrimSpace(c.Reason) == "":
		return c, apierr.Errorf(apierr.Invalid, `a drain needs a reason (--reason, or "reason") for the next person on call`)
	}

	if _, err := policy.ParseTarget(c.Target); err != nil {
		return c, err
	}

	ctl.changeMu.Lock()
	defer ctl.changeMu.Unlock()

	list := ctl.Controls()
	if i := slices.IndexFunc(list, func(v policy.Control) bool { return v.ID == c.ID }); i >= 0 {
		return list[i], ctl.set(ctx, list) // the first attempt may have failed to publish it
	}
	if len(list) >= maxLocalControls {
		return c, apierr.Errorf(apierr.Conflict, "this node has reached the limit of %d local drains (emergency drains on this node only); end some before you add another", len(list))
	}

	c.ID = cmp.Or(c.ID, policy.LocalID(rand.Text()[:8]))
	c.Action = policy.Drain
	c.CreatedAt = ctl.Now().UnixNano()
	c.ExpiresAt = ctl.Now().Add(time.Duration(duration)).UnixNano()
	local := snapshot.Local{Suspended: ctl.Suspended()}
	state := local.Apply(ctl.State())
	for _, other := range state.Controls.Refs { // the newest control wins, and the cluster's clock may be ahead
		c.CreatedAt = max(c.CreatedAt, other.CreatedAt+1)
	}

	before := state.WithControls(list)
	next := append(list, c)

	after := state.WithControls(next)
	if !hasEndpoints(after, c.Target) {
		return c, apierr.Errorf(apierr.NotFound, "there is no server in %s, so there is nothing to drain; see meridian server list", c.Target)
	}
	if err := safety.Check(before, after, safety.Options{Alone: true}); err != nil {
		return c, err
	}
	return c, ctl.set(ctx, next)
}

// hasEndpoints reports whether a target contains any endpoint.
func hasEndpoints(s *policy.State, target string) bool {
	t, err := policy.ParseTarget(target)
	if err != nil {
		return false
	}
	for range s.CoveredEndpoints(t) {
		return true
	}
	return false
}

// Lift ends a local drain.
func (ctl *Controller) Lift(ctx context.Context, id string) error {
	ctl.changeMu.Lock()
	defer ctl.changeMu.Unlock()

	var left []policy.Control
	list := ctl.Controls()
	for _, c := range list {
		if c.ID != id {
			left = append(left, c)
		}
	}

	if len(left) == len(list) {
		return apierr.Errorf(apierr.NotFound, "there is no emergency drain with the ID %q on this node; it may have expired or been ended already", id)
	}
	return ctl.set(ctx, left)
}

// set replaces the local drains, publishes them and saves them. A full or hung disk does not prevent publication.
func (ctl *Controller) set(ctx context.Context, list []policy.Control) error {
	ctl.mu.Lock()
	ctl.controls = list
	ctl.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()

	kept := make(chan struct{})
	go func() {
		defer close(kept)
		ctl.save()
	}()
	err := ctl.Publish(ctx, list)

	select {
	case <-kept:
	case <-ctx.Done():
	}
	return err
}

// save writes the drains to disk, as they are once any earlier write has finished.
func (ctl *Controller) save() {
	ctl.diskMu.Lock()
	defer ctl.diskMu.Unlock()
	data, err := encodeControls(ctl.all())
	if err == nil {
		err = ctl.Dir.Write(datadir.BreakGlassDrainsFile, data)
	}
	if err = errors.Join(err, ctl.saveSuspensions()); err != nil {
		ctl.Log.Error("could not save this node's local drains; a restart will end them", "error", err)
	}
}

// RemoveExpired removes expired drains and suspensions. It never blocks, because the node's tick calls it.
func (ctl *Controller) RemoveExpired(ctx context.Context) {
	if !ctl.changeMu.TryLock() { // a change is in progress; the next tick tries again
		return
	}
	defer ctl.changeMu.Unlock()

	list, all := ctl.Controls(), ctl.all()
	if ended := ctl.endSuspensions(); !ended && len(list) == len(all) {
		return
	}

	for _, c := range all {
		if c.ExpiresAt <= ctl.Now().UnixNano() {
			ctl.Log.Warn("a local drain has expired", "id", c.ID, "target", c.Target)
		}
	}

	ctx, cancel := context.WithCancel(ctx)
	cancel() // do not wait for publication or the disk
	_ = ctl.set(ctx, list)
}

// Warnings describes each local drain and suspension for the cluster status.
func (ctl *Controller) Warnings() (list []string) {
	for _, c := range ctl.Controls() {
		list = append(list, fmt.Sprintf("only this node drains %s (%s, by %s) until %s: %s; end it through that node's API (meridian undrain %s), or drain it cluster-wide",
			c.Target, c.ID, c.Actor, time.Unix(0, c.ExpiresAt).UTC().Format(time.RFC3339), c.Reason, c.ID))
	}
	for _, s := range ctl.suspensions() {
		list = append(list, s.warning())
	}
	return list
}

// witnessError refuses an action that would seem to move clients, but could not.
func (ctl *Controller) witnessError() error {
	return apierr.Errorf(apierr.Conflict, "%s is a witness and serves no DNS, so this would move no clients; run it on each nameserver", ctl.Label)
}
