package change

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/safety"
)

// Restore makes of the state what a backup has, as one change. Members, the audit, and what is forced now, stay. So do
// tokens and users, unless Access brings back those of the backup. Into a cluster that never had a configuration all of it comes.
type Restore struct {
	Of       string `json:"of"`                 // which backup: its cluster's id and its revision
	Access   bool   `json:"access,omitempty"`   // tokens, users and the log-in by OIDC too
	Controls bool   `json:"controls,omitempty"` // what was forced too
	Force    bool   `json:"force,omitempty"`    // lets it delete more than GuardedDeletes allows
	Size     int    `json:"size"`               // octets of Data when it is unpacked
	Data     []byte `json:"-"`                  // the backup, its credentials sealed with this cluster's key
}

// MarshalBinary is the length of what is JSON, that, and the backup.
func (b Restore) MarshalBinary() ([]byte, error) {
	head, err := json.Marshal(b)
	if err != nil {
		return nil, err
	}
	return append(append(binary.AppendUvarint(nil, uint64(len(head))), head...), b.Data...), nil
}

// UnmarshalBinary reads MarshalBinary.
func (b *Restore) UnmarshalBinary(in []byte) error {
	n, used := binary.Uvarint(in)
	if used <= 0 || n > uint64(len(in)-used) {
		return fmt.Errorf("it is cut off")
	}
	head, data := in[used:used+int(n)], in[used+int(n):]
	*b = Restore{Data: data}
	return json.Unmarshal(head, b)
}

// Heft is how many octets are to be gone through, by which whoever waits knows how long it may take.
func (b Restore) Heft() int { return b.Size }

// Fresh says whether a state never had a zone or an object of the configuration.
func Fresh(s *policy.State) bool { return s.NextID == 0 }

func (b Restore) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if err := d.match("the state", d.base.Revision); err != nil {
		return err
	}
	from, _, err := ReadBackup(bytes.NewReader(b.Data), d.Feature)
	if err != nil { // the node that it came in at has read it, so this says no more than that: every version has to say the same
		return policy.Errorf(policy.Invalid, "the backup cannot be read")
	}
	Relate(from, d.State)
	if from.Feature < policy.FeatureGrants && d.Feature >= policy.FeatureGrants {
		grantUsedSecrets(from)
	}
	fresh := Fresh(d.base)
	d.restores = true
	for _, rule := range d.change.Override {
		d.spent[rule] = d.spent[rule] || d.base.ReviewRules.Has(rule)
	}
	if from.Revision > d.base.Revision { // whoever knows a revision of the backup never meets it again for something else
		base := d.base.Clone()
		base.Revision = from.Revision
		d.base = base
	}
	before := d.Clone()
	if fresh && from.AuditHead != nil {
		d.takeHistory(from)
	}
	for name, v := range from.Secrets.All {
		old, ok := d.Secrets.Get(name)
		if old.Binding != nil { // a restore never widens a binding
			v.Binding = old.Binding
		}
		if !ok || !same(old, v) {
			d.Secrets.Set(name, v)
		}
	}
	if fresh || b.Access {
		if err := d.takeAccess(from); err != nil {
			return err
		}
	}
	d.takeFetched(from)
	d.takeKeys(from, fresh || b.Access)
	if err := d.takeDeclared(from, b.Force); err != nil {
		return err
	}
	d.takeEditions(from, from.Cluster.ID != d.Cluster.ID)
	if err := d.safe(before); err != nil {
		return err
	}
	d.each = true
	if fresh || b.Controls {
		d.takeControls(from, fresh)
	}
	if holds(before) != holds(d.State) || before.Cluster.OIDC != d.Cluster.OIDC {
		d.revise()
		return nil
	}
	d.outcome.Revision = d.Revision
	d.warnf("the cluster already matches the backup")
	return nil
}

// Relate makes the zones of a backup out of those that are there, so that whatever is done with them costs what differs.
// What is in them stays the same: nodes whose trees came about in other ways come to the same state.
func Relate(from, there *policy.State) {
	for key, is := range from.Zones.Copy().All {
		was, ok := there.Zones.Get(key)
		if !ok {
			continue
		}
		z, fits := was.Copy(), true
		ZoneDiff(was, is, func(name policy.Name, old, now *policy.RRset) {
			if now == nil {
				now = &policy.RRset{Type: old.Type}
			}
			fits = z.Set(name, *now) == nil && fits
		})
		if fits && z.Owners.Sum() == is.Owners.Sum() {
			related := *is
			related.Owners = z.Owners
			from.Zones.Set(key, &related)
		}
	}
}

// holds stands for what a restore may change and takeDeclared does not.
func holds(s *policy.State) [5]uint64 {
	return [5]uint64{s.Revision, s.Secrets.Sum(), s.Tokens.Sum(), s.Users.Sum(), s.Controls.Sum()}
}

// takeDeclared makes the document and the zones those of a backup.
func (d *making) takeDeclared(from *policy.State, force bool) error {
	before, rev := d.Clone(), d.next()
	for check, v := range from.Verdicts.All { // what comes back down stays down until somebody has looked
		if !d.Verdicts.Has(check) {
			d.Verdicts.Set(check, v)
		}
	}
	for pool, v := range from.Primaries.All { // likewise, writers go where they went
		if d.Feature >= policy.FeatureRoles && !d.Primaries.Has(pool) {
			d.Primaries.Set(pool, v)
		}
	}
	objects, err := d.takeObjects(from, force, rev)
	if err != nil {
		return err
	}
	zones, err := d.takeZones(from, force, rev)
	if err != nil {
		return err
	}
	if !objects { // else fits sees to it
		d.dropOrphanVerdicts()
		d.dropOrphanPrimaries()
	}
	if !objects && !zones {
		return nil
	}
	d.revise()
	return d.fits(before, objects, force)
}

// takeHistory goes on from the audit of a backup. What came before in this cluster was its founding.
func (d *making) takeHistory(from *policy.State) {
	d.AuditHead, d.Audit, d.Reports, d.Drills = from.AuditHead, from.Audit.Copy(), from.Reports.Copy(), from.Drills.Copy()
	past := from.Clone()
	past.Revision, past.Feature = d.base.Revision, d.base.Feature
	d.past = past
}

// takeAccess brings back tokens, users and the log-in by OIDC. What was made since stays, and so does whoever does this.
func (d *making) takeAccess(from *policy.State) error {
	for id, t := range from.Tokens.All {
		if !d.Tokens.Has(id) && !t.Forgotten(d.Clock) {
			d.Tokens.Set(id, t)
			if key, ok := from.Cluster.JoinKeys[id]; ok {
				d.setJoinKey(id, key)
			}
		}
	}
	for name, u := range from.Users.All {
		if old, ok := d.Users.Get(name); "user/"+name == d.change.Actor || ok && same(old, u) {
			continue
		}
		d.Users.Set(name, u)
		d.endSessions(func(s policy.Session) bool { return s.User == name })
	}
	if o := from.Cluster.OIDC; o != nil && !same(o, d.Cluster.OIDC) {
		d.Cluster.OIDC = o
		d.endSessions(func(s policy.Session) bool { return s.Subject != "" && s.Actor() != d.change.Actor })
	}
	if d.Tokens.Len() > policy.MaxTokens || d.Users.Len() > policy.MaxUsers {
		return policy.Errorf(policy.Conflict, "restoring would leave %d tokens and %d users, but the limits are %d and %d; revoke some first", d.Tokens.Len(), d.Users.Len(), policy.MaxTokens, policy.MaxUsers)
	}
	return nil
}

// takeControls brings back what operators forced, unless its time is over or it would hurt now. What is forced now stays.
func (d *making) takeControls(from *policy.State, fresh bool) {
	for _, was := range from.Controls.All {
		c, ok := still(was, d.Clock)
		if !ok || d.forces(c) {
			continue
		}
		c.ID, c.Moved = d.controlID(), d.Index
		what := fmt.Sprintf("the %s of %s (%s: %s)", c.Action, c.Target, c.Actor, c.Reason)
		before := d.Clone()
		d.Controls.Set(c.ID, c)
		if err := safety.Look(before, d.State, safety.For{Actor: c.Actor, Alone: true}).Refusal(safety.For{Override: c.Override, Spent: named(c.Override)}); err != nil && !fresh {
			d.Controls = before.Controls
			d.warnf("%s is not restored: %v", what, err)
			continue
		}
		d.outcome.Warn(message.Coded(message.ControlBack, "%s comes back, as control/%s: lift it if it is over", what, c.ID))
	}
}

func named(rules []string) map[string]bool {
	all := map[string]bool{}
	for _, r := range rules {
		all[r] = true
	}
	return all
}

// still is a control as it comes back at a time of State's clock. One that was on its way stays where it was, and those of drills do not come back.
func still(c policy.Control, now int64) (_ policy.Control, ok bool) {
	if _, over := c.Next(now, 0); over || c.Source != policy.ByOperator || c.Phase == policy.Refused {
		return c, false
	}
	if c.OnItsWay() {
		r := *c.Ramp
		r.Steps = r.Steps[:r.Done]
		c.Ramp, c.Phase, c.Problem, c.Why = &r, policy.InForce, "", nil
	}
	return c, c.Ramp == nil || c.Phase != policy.InForce || c.Ramp.Done > 0
}

// forces says whether a control is there already, under whatever id.
func (d *making) forces(c policy.Control) bool {
	for _, o := range d.Controls.All {
		if o.Target == c.Target && o.Action == c.Action && o.Actor == c.Actor && o.CreatedAt == c.CreatedAt {
			return true
		}
	}
	return false
}
