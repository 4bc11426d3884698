package change

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// reworded returns the state as a build with other wording would hold it, and how many explanations differ.
func reworded(t *testing.T, s *policy.State) (_ *policy.State, n int) {
	var walk func(v any)
	walk = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				walk(item)
			}
		case map[string]any:
			for key, item := range v {
				if text, ok := item.(string); ok && (key == "message" || (v["why"] != nil && (key == "problem" || key == "text"))) {
					v[key] = "in other words (" + strings.ToUpper(text[:min(len(text), 20)]) + ")"
					n++
				}
				walk(item)
			}
		}
	}

	other := s.Clone()
	for _, table := range policy.Tables {
		table.Each(s, func(key string, value any) {
			switch v := value.(type) {
			case policy.Outcome:
				if !v.Unhashed {
					return
				}
			case policy.Control, policy.Drill, policy.Draft, policy.Handover, policy.SecondaryZoneState:
			default:
				return
			}

			var v any
			d := json.NewDecoder(bytes.NewReader(mustJSON(value)))
			d.UseNumber()
			if err := d.Decode(&v); err != nil {
				t.Fatal(err)
			}

			walk(v)
			if err := table.Read(other, key, mustJSON(v)); err != nil {
				t.Fatal(err)
			}
		})
	}

	return other, n
}

// The recorded changes are applied at feature.Codes, to a state and to its copy in other words. Both must reach the same hash.
func TestWordingDoesNotAffectHash(t *testing.T) {
	tier.Gate(t)
	lines := readRecorded(t, "2cb4030")
	states, differed := make([]*policy.State, len(lines)+1), 0
	for i, r := range lines {
		before := states[r.After]
		s, o, err := r.apply(nil, before)
		if err != nil {
			t.Fatalf("line %d: %v", i+1, err)
		}

		if r.State == nil && before.Feature == feature.Codes {
			other, n := reworded(t, before)
			differed += n
			other, _, _ = r.apply(nil, other)
			if other.Hash() != s.Hash() {
				t.Errorf("line %d (%s): the hash depends on wording: %.300q", i+1, r.Test, r.Change)
			}

			if o.Refused != nil && s.AuditHead != before.AuditHead {
				record, _ := s.Audit.Get(auditlog.Key(s.AuditHead.Seq))
				if e, _ := record.Decode(); !strings.HasPrefix(e.Refused+" ", string(o.Refused.Kind)+" ") || strings.Contains(e.Refused, o.Refused.Message) || e.Note == "" {
					t.Errorf("line %d: the audit log hashes %q and notes %q", i+1, e.Refused, e.Note)
				}
			}
		}

		if s.Feature >= feature.Drill {
			s.Feature = feature.Codes
		}
		states[i+1] = s
	}

	if differed == 0 {
		t.Error("no explanation was reworded")
	}
}

// monitorMatching returns a change that adds an HTTP monitor with a regular expression.
func monitorMatching(pattern string) PutConfig {
	var c policy.Config
	if err := json.Unmarshal([]byte(`{"monitors":[{"name":"re","http":{"body":{"matches":"`+pattern+`"}}}]}`), &c); err != nil {
		panic(err)
	}
	return PutConfig{Config: c, Merge: true}
}

// A node whose library disagrees with the proposer's follows the proposer.
func TestTheProposerDecidesSyntax(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Guards)
	cl.rejectChange(apierr.Invalid, "regexp", Change{Syntax: SyntaxValid, Body: monitorMatching("(")})
	cl.withLevel(feature.Codes)
	cl.rejectChange(apierr.Invalid, "regexp", Change{Body: monitorMatching("(")})
	cl.rejectChange(apierr.Invalid, "on the node that received it", Change{Syntax: SyntaxInvalid, Body: monitorMatching("a")})
	cl.acceptChange(Change{Syntax: SyntaxValid, Body: monitorMatching("(")})
	cl.acceptChange(Change{Syntax: SyntaxValid, Body: PutConfig{Config: config("us", "eu"), Merge: true}})
}

// Apply trusts CheckSyntax, so it must find every syntax problem that validation finds.
func TestCheckSyntaxAgreesWithValidation(t *testing.T) {
	lines := readRecorded(t, "2cb4030")
	states, invalid := make([]*policy.State, len(lines)+1), 0
	for i, r := range lines {
		s, o, err := r.apply(nil, states[r.After])
		states[i+1] = s
		if err != nil || r.State != nil || o.Replayed {
			continue
		}

		c, _ := Decode(r.Change)
		switch got := CheckSyntax(c.Body); {
		case o.Refused == nil && got == SyntaxInvalid, o.Refused != nil && got == SyntaxValid && len(apierr.SyntaxProblems(o.Refused)) > 0:
			t.Errorf("line %d: the syntax is %s, but the refusal is %v", i+1, got, o.Refused)
		case got == SyntaxInvalid:
			invalid++
		}
	}

	if invalid == 0 {
		t.Error("no syntax was invalid")
	}
}

func TestDamagedExplanationIsDetected(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Codes)
	cl.rejectChange(apierr.Invalid, "regexp", Change{Request: "r", Body: monitorMatching("(")})
	var b bytes.Buffer
	if err := WriteState(&b, roundTrip(t, cl.s)); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadState(bytes.NewReader(bytes.Replace(b.Bytes(), []byte("regexp"), []byte("regexq"), 1))); err == nil {
		t.Error("a damaged explanation was read")
	}
}
