package policy

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// fullReport returns a report with a value in every field of version 1.
func fullReport() Report {
	return Report{Vantage: "m1", Boot: 1 << 63, Seq: 7, Abstaining: true, Opinions: []Opinion{
		{Key: math.MaxUint64, Status: Down, Against: 255, Cause: monitor.CauseStatus, Detail: 503, Latency: math.MaxUint32},
		{},
		{Key: 2, Status: Up, Latency: 12_000},
	}}
}

func TestReportEncoding(t *testing.T) {
	empty := Report{Vantage: strings.Repeat("v", 255), Opinions: []Opinion{}}
	for _, want := range []Report{fullReport(), empty} {
		b, err := want.MarshalBinary()
		if err != nil {
			t.Fatal(err)
		}
		if n := 23 + len(want.Vantage) + 17*len(want.Opinions); len(b) != n || cap(b) != n {
			t.Errorf("%d bytes (capacity %d), want %d", len(b), cap(b), n)
		}

		var got Report
		if err := got.UnmarshalBinary(b); err != nil || !slices.Equal(got.Opinions, want.Opinions) {
			t.Fatalf("UnmarshalBinary() gave %+v, %v; want the opinions %+v", got, err, want.Opinions)
		}
		if got.Vantage != want.Vantage || got.Boot != want.Boot || got.Seq != want.Seq || got.Abstaining != want.Abstaining {
			t.Errorf("%+v, want %+v", got, want)
		}
	}

	if _, err := (&Report{Vantage: strings.Repeat("v", 256)}).MarshalBinary(); apierr.KindOf(err) != apierr.Invalid {
		t.Errorf("too long a vantage: %v", err)
	}
	if _, err := (&Report{Opinions: make([]Opinion, MaxOpinions+1)}).MarshalBinary(); apierr.KindOf(err) != apierr.Invalid {
		t.Errorf("too many opinions: %v", err)
	}
}

func TestMalformedReportIsRejected(t *testing.T) {
	r := fullReport()
	good, err := r.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}

	with := func(at int, data ...byte) []byte {
		b := bytes.Clone(good)
		copy(b[at:], data)
		return b
	}

	for name, c := range map[string]struct {
		encoded []byte
		says    string
	}{
		"nothing":              {nil, "empty"},
		"a later version":      {with(0, 3), "version 3"},
		"JSON":                 {[]byte(`{"vantage":"m1"}`), "version 123"},
		"an unknown flag":      {with(1, 8), "flags 0x8"},
		"a vantage past end":   {with(2, 255), "cut short"},
		"one byte missing":     {good[:len(good)-1], "does not hold the 3 probe results"},
		"one byte too many":    {append(bytes.Clone(good), 0), "does not hold the 3 probe results"},
		"more than it holds":   {with(21, 4), "does not hold the 4 probe results"},
		"more than allowed":    {with(21, 0xff, 0xff, 0xff, 0xff), "4294967295 checks"},
		"a status of no name":  {with(33, 3), "status 3"},
		"the head alone":       {good[:10], "cut short"},
		"the version alone":    {good[:1], "cut short"},
		"a head without count": {good[:22], "cut short"},
	} {
		kept := fullReport()
		err := kept.UnmarshalBinary(c.encoded)
		if apierr.KindOf(err) != apierr.Invalid || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v, want %q", name, err, c.says)
		}
		if kept.Vantage != "m1" || len(kept.Opinions) != 3 {
			t.Errorf("%s: what was there before is gone", name)
		}
	}
}

// FuzzReport checks that every input is either rejected, or decodes to a report that encodes to the same bytes.
func FuzzReport(f *testing.F) {
	r := fullReport()
	for _, r := range []Report{r, {}, {Vantage: "m1", Opinions: make([]Opinion, 2)}} {
		b, err := r.MarshalBinary()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
		f.Add(b[:len(b)-1])
	}

	f.Add([]byte{})
	f.Add([]byte{2, 0, 0})
	f.Add([]byte{1, 0, 255, 'm'})

	f.Fuzz(func(t *testing.T, in []byte) {
		var r Report
		if err := r.UnmarshalBinary(in); err != nil {
			if apierr.KindOf(err) != apierr.Invalid {
				t.Errorf("refused as %v: %v", apierr.KindOf(err), err)
			}
			return
		}

		if out, err := r.MarshalBinary(); err != nil || !bytes.Equal(in, out) {
			t.Errorf("%x became %x, %v", in, out, err)
		}
	})
}

func TestMicros(t *testing.T) {
	for d, want := range map[time.Duration]uint32{
		0: 0, -time.Second: 0, time.Microsecond - 1: 0, time.Microsecond: 1, 12 * time.Millisecond: 12_000,
		math.MaxUint32 * time.Microsecond: math.MaxUint32, 2 * time.Hour: math.MaxUint32,
	} {
		if got := Micros(units.Duration(d)); got != want {
			t.Errorf("%v is %d µs, want %d", d, got, want)
		}
	}

	if o := (Opinion{Latency: math.MaxUint32}); o.Took() != units.Duration(math.MaxUint32*time.Microsecond) {
		t.Errorf("the longest latency: %v", o.Took())
	}
}

func TestReportWithRoles(t *testing.T) {
	r := fullReport()
	r.Roles = true
	r.Opinions[0].Roles = true
	r.Opinions[0].Standing = ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Term: 1 << 40, Cluster: 1 << 63}
	r.Opinions[0].Lag = units.Duration(1500 * time.Millisecond)
	r.Opinions[2].Roles = true
	r.Opinions[2].Standing = ReplicationStatus{Role: monitor.RolePrimary, Decided: true}
	r.Opinions[2].Lag = LagUnknown

	b, err := r.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}

	var got Report
	if err := got.UnmarshalBinary(b); err != nil || !slices.Equal(got.Opinions, r.Opinions) {
		t.Fatalf("UnmarshalBinary() gave %+v, %v; want the opinions %+v", got, err, r.Opinions)
	}
	if err := got.UnmarshalBinary(b[:len(b)-1]); apierr.KindOf(err) != apierr.Invalid {
		t.Errorf("cut short: %v", err)
	}

	bad := slices.Clone(b)
	bad[len(b)-replicationSize] = 9 // there are three opinions
	if err := got.UnmarshalBinary(bad); apierr.KindOf(err) != apierr.Invalid {
		t.Errorf("the role of no opinion: %v", err)
	}

	r.Roles = false // as release 0.9.0 sends it at a low feature level
	b, _ = r.MarshalBinary()
	if got.UnmarshalBinary(b) != nil || b[0] != reportVersion || got.Opinions[0].Roles {
		t.Error("a report without Roles has roles")
	}
}

func TestReportCarriesFailureRatesOnlyIfAskedTo(t *testing.T) {
	r := fullReport()
	plain, _ := r.MarshalBinary()
	vote := FailureVote{Endpoint: Doubtful, Pool: Unreliable, Sampled: true, Recurring: true}
	r.Opinions[2].Failures = FailureOpinion{vote, 30, 55}
	if b, _ := r.MarshalBinary(); !bytes.Equal(b, plain) {
		t.Error("older nodes would get failure rates")
	}

	r.Failures, r.Roles = true, true
	r.Opinions[0].Roles = true
	b, _ := r.MarshalBinary()
	var got Report
	if err := got.UnmarshalBinary(b); err != nil || !slices.Equal(got.Opinions, r.Opinions) {
		t.Errorf("UnmarshalBinary() gave %+v, %v; want the opinions %+v", got, err, r.Opinions)
	}
	if err := got.UnmarshalBinary(b[:len(b)-replicationSize-1]); err == nil {
		t.Error("a report that is cut short was accepted")
	}
}
