package change

import (
	"bytes"
	"encoding/hex"
	"flag"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/schedule"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

var update = flag.Bool("update", false, "rewrite testdata/*.golden: only before a release, or beside a raised version")

// fullDrillPlan returns a plan that sets every field, except those that are alternatives to Steps.
func fullDrillPlan() policy.DrillPlan {
	return policy.DrillPlan{
		Name: "failover", Title: "us is away", Expires: units.Duration(time.Hour), AbortWhen: []string{"signal:slo", "down:pool/eu"}, Approvals: 1, RTO: units.Duration(90 * time.Second),
		Allowed: []schedule.Window{{Days: []string{"mon", "tue"}, From: "09:00", To: "17:00"}}, Blocked: []schedule.Window{{From: "2026-12-24T00:00:00Z", To: "2026-12-27T00:00:00Z"}},
		Schedule: &schedule.Drill{Cron: "0 9 * * 2", Jitter: units.Duration(30 * time.Minute)}, Practice: true,
		Steps: []policy.DrillStep{
			{Name: "low", LowerTTL: []string{"region/us"}}, {Name: "out", Drain: []string{"region/us"}}, {Name: "window", Window: true},
			{Name: "both", Parallel: []policy.DrillStep{{Name: "call", Webhook: &policy.DrillWebhook{URL: "https://ops.example.com/promote", Secret: &secrets.Ref{Secret: "token"}, Body: "{}"}, Timeout: units.Duration(time.Minute), OnFailure: "continue"}, {Name: "ok", ApprovalsNeeded: 2}}},
			{Name: "down", ForceDown: []string{"endpoint/us/a"}}, {Name: "deaf", IgnoreVantage: "ns1"}, {Name: "mute", SilenceNode: "ns1"},
			{Name: "up", WaitFor: "up:pool/eu"}, {Name: "rest", Wait: units.Duration(time.Minute)}, {Name: "back", Restore: "out"},
		},
	}
}

// sampleChanges returns one change of every kind, with as many fields set as possible.
func sampleChanges(t testingT) []Change {
	conf := config("us", "eu")
	conf.Regions[0].Place = &location.Place{Lat: new(38.5), Lon: new(-77.25)}
	conf.Regions[1].Place = &location.Place{IATA: "FRA"}
	conf.Monitors = append(conf.Monitors,
		monitor.Monitor{Name: "api", HTTPS: &monitor.HTTPCheck{Host: "{service}", SNI: "{service}", Path: "/x", Status: monitor.HTTPStatuses(200, 204), Insecure: true, Authorization: &secrets.Ref{Secret: "token"}},
			Interval: units.Duration(1500 * time.Millisecond), Timeout: units.Duration(time.Second), Fall: 2, Rise: 4, Quorum: monitor.Quorum{Agree: "majority"}, HoldDown: units.Duration(time.Minute), Ramp: units.Duration(time.Hour)},
		monitor.Monitor{Name: "port", TCP: &monitor.TCPCheck{Port: 25}})
	conf.Pools[0].MinAvailable.Count = 1
	conf.Pools[0].Endpoints = append(conf.Pools[0].Endpoints, policy.Endpoint{
		Name: "lb", Hostname: name("x.elb.example.net"), Region: "eu", AZ: "a", Weight: new(0), Labels: map[string]string{"tier": "gold", "a": "b"},
		Probe: &monitor.ProbeTarget{Address: netip.MustParseAddr("10.0.0.5"), Port: 9000}})
	conf.Services[0].Names = []dnszone.Name{name("*.app.example.com")}
	conf.Services[0].LastResort = &policy.LastResort{Mode: policy.ResortAll}
	conf.Services[0].Families = "independent"
	conf.Services[0].Steer = policy.Steering{MinAvailable: 1, Nearest: []policy.Branch{
		{Pool: "us", Bias: 10, Weight: new(3)},
		{Failover: []policy.Branch{branch("eu"), {Weighted: []policy.Branch{branch("us")}}}, Place: &location.Place{Cloud: "aws/eu-central-1"}},
	}}
	conf.Regions[0].Capacity = &policy.Capacity{Limit: 1e6}
	conf.Pools[0].Capacity = &policy.Capacity{Limit: 1000.5, Low: 0.5, High: 0.75}
	conf.Regions[0].Provider = "aws"
	conf.Regions[0].DownWhen = &policy.DownWhen{AZ: 50, Region: 60}
	conf.Providers = []policy.Provider{{Name: "aws", DownWhen: 70}}
	conf.Pools[1].MinAvailable, conf.Pools[1].PanicThreshold = units.Amount{Share: 50}, 34
	conf.Templates = []policy.Template{{Name: "near", Steer: policy.Steering{Latency: []policy.Branch{branch("us"), branch("eu")}, LastResort: &policy.LastResort{Mode: policy.ResortLastGood}}}}
	conf.Places = []location.Override{{CIDR: netip.MustParsePrefix("2001:db8::/32"), Country: "DE", Subdivision: "BY", City: "Munich", Continent: "EU"}, {ASN: 64500, Place: &location.Place{IATA: "SIN"}}}

	conf.Services = append(conf.Services, policy.Service{Name: name("geo.example.com"), TTL: &policy.TTL{Max: 300, Min: 5}, Sticky: &policy.Sticky{IPv4: 20},
		LastResort: &policy.LastResort{Pool: "eu"},
		Steer: policy.Steering{Fence: true, Default: &policy.Steering{Template: "near"}, Geo: []policy.Branch{{Pool: "eu", Match: &policy.Match{
			CIDRs: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}, ASNs: []uint32{4294967295}, Subdivisions: []string{"US-CA"}, Countries: []string{"DE"}, Continents: []string{"EU"}}}}}},
		policy.Service{Name: name("many.example.com"), Sticky: nil, Answers: 3, Steer: policy.Steering{Pool: "eu"}})

	conf.SafetyRules = []policy.SafetyRule{{Name: "keep", Service: name("www.example.com"), AtLeast: &policy.AtLeast{Regions: 1}, AppliesTo: []string{"operator", "drill"}}}
	member := policy.Member{ID: "6f1c", Node: "ns1", Region: "us", Cluster: "192.0.2.1:7300", API: "192.0.2.1:8080", DNS: []string{"192.0.2.1:53", "[2001:db8::1]:53"}, Feature: 1, Voter: true}
	edge := policy.VerdictChange{Was: policy.Up, Check: "us/a@web", Status: policy.Down, Since: 123456789, Revision: 18446744073709551615,
		Ballots: []policy.Ballot{{Vantage: "ns1", Status: policy.Down, Error: "refused"}, {Vantage: "ns2", Absent: "silent"}}, Penalty: units.Duration(time.Minute), PenaltyAt: 5, Ramp: 40}
	envelope := Change{Request: "r-1", Actor: "alice", Clock: 1_750_000_000_000_000_000, IfMatch: new(uint64(7)), Reason: "because \"we\" said <so>"}
	with := func(b Body) Change {
		c := envelope
		c.Body = b
		return c
	}

	return []Change{
		with(InitCluster{policy.Cluster{ID: "c1", CA: []byte{1, 2}, CAKey: []byte{3}, JoinKeys: map[string][]byte{"b": {4}, "a": {5}}}, member, policy.Token{ID: "t", Hash: []byte{6}, Role: "admin"}, 1}),
		with(RaiseFeature{1}),
		with(PutMember{Member: member}),
		with(DeleteMember{"6f1c"}),
		with(PutMemberKey{ID: "6f1c", Proven: []byte{1}, Public: []byte{2}, Holds: "ab", Uses: "cd"}),
		with(StartRekey{Members: []string{"6f1c"}, Token: adminToken("t2", "bootstrap")}),
		with(StepRekey{Generation: 1, To: policy.RekeySwitch, CA: []byte{1}, CAKey: []byte{2}, OldKey: []byte{3}}),
		with(ResealValues{Values: map[string][]byte{"ab": {1}}}),
		with(RecoverCluster{Member: member}),
		with(PutZone{zone(t, "example.com", "www.example.com A", `a\.b.example.com TXT`, "*.example.com AAAA")}),
		with(DeleteZone{name(`\000.example.com`)}),
		with(RecordFetches{[]Fetch{{name("example.org"), 7, true, "why", false, &policy.CompletedTransfer{Serial: 1, Refresh: 2, Retry: 3, Expire: 5, Primary: "192.0.2.1:53", Incremental: true, SignaturesExpire: 9},
			[]byte{0, 1}, true, true, 1 << 63, []CatalogMember{{name("a.example"), "m1", name("catalog.example")}}, []dnszone.Name{name("b.example")}}}}),
		with(RefreshZone{name("example.org"), true}),
		with(RemoveSecondary{name("example.org")}),
		with(ApproveCatalog{name("catalog.example"), 7, true}),
		with(EditZone{name("example.com"), []Prerequisite{{RRsetExists, name("static.example.com"), dnszone.TypeA, nil}, {RRsetEquals, name("static.example.com"), dnszone.TypeA, [][]byte{{192, 0, 2, 99}}},
			{RRsetAbsent, name("example.com"), dnszone.TypeMX, nil}, {NameInUse, name("example.com"), 0, nil}, {NameNotInUse, name(`\000.example.com`), 0, nil}},
			[]Update{{Add, name("*.example.com"), dnszone.TypeTXT, 60, [][]byte{{0}, []byte("\x01x")}}, {Replace, name("static.example.com"), dnszone.TypeA, dnszone.MaxTTL, [][]byte{{192, 0, 2, 98}}},
				{DeleteRRset, name("example.com"), 257, 0, nil}, {DeleteName, name("gone.example.com"), 0, 0, nil}, {DeleteRecords, name("static.example.com"), dnszone.TypeA, 0, [][]byte{{192, 0, 2, 97}}}}}),
		with(PutConfig{Config: conf, Merge: true, Force: true}),
		with(PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(2 * time.Hour)}),
		with(DeleteControl{ID: "c17"}),
		{Body: ExpireControls{}},
		with(RecordVerdicts{[]policy.VerdictChange{edge}}),
		with(AdoptPromotions{[]policy.Promotion{{Pool: "db", Endpoint: "b", Standing: policy.ReplicationStatus{Role: "primary"}, Replaces: 7}}, []policy.VerdictChange{edge}}),
		with(PutSecret{secrets.Secret{Name: "token", Sealed: []byte{0, 255}}}),
		with(DeleteSecret{"token"}),
		with(StageChunk{ID: "s-1", Seq: 300, Data: []byte{0, 1, 2}}),
		with(CommitStaged{"s-1", bytes.Repeat([]byte{7}, 32), 301}),
		with(RollCookies{policy.CookieLearn, policy.CookieKey{ID: "5c0a", Sealed: []byte{8, 0}}, "", 1_750_000_000_000_000_001}),
		with(PutLatency{[]Measurement{{"192.0.2.0/24", "us", 12.5, 0}, {"country/DE", "eu", 0.25, 7}, {"asn/64500", "", 0, 0}}, units.Duration(time.Hour)}),
		with(PutLoad{[]TargetLoad{{"pool/us", new(850.0), units.Duration(time.Minute)}, {"service/www.example.com", new(0.0), 0}}}),
		{Body: ExpireMeasured{}},
		with(RememberLogs{[]feed.Source{{Target: "192.0.2.1", Log: "web1:access.log"}}}),
		with(ForgetSource{"load/region/us"}),
		with(RetractLoad{"region/us", 5000}),
		with(RecordBeacons{[]Measurement{{"192.0.2.0/24", "us", 12.5, 3}}}),
		with(StepShedding{[]policy.Shedding{sampleShedding}, []string{"region/eu"}}),
		with(ResumeEndpoint{"endpoint/us/a"}),
		with(PutSignal{"billing-ok", policy.Down, units.Duration(5 * time.Minute)}),
		with(DeleteSignal{"billing-ok"}),
		with(SignZone{fullSigningPolicy(), zoneKeys(1), true}),
		with(RollKeys{name("example.com"), rollover.Request{Role: zonesign.KeyKSK, Algorithm: 15, Emergency: true}, zoneKeys(2), nil}),
		with(OverrideSigningWait{name("example.com")}),
		with(NoteKeyExport{name("example.com")}),
		with(NoteBackup{"ns1"}),
		with(NoteStepDown{"ns2"}),
		with(ConfirmStopped{[]StoppedNode{{"6f1c", "ns3", 17}}}),
		with(ReportShutdown{"6f1c", sampleShutdown}),
		with(EndStop{"6f1c", 17}),
		with(TouchToken{"0a1b2c3d"}),
		with(RecordEntryPoints{map[string]policy.EntryPoint{wwwHost: leadsElsewhere}, []string{"zone/example.org"}}),
		with(DismissBypass{"www.example.org"}),
		with(ResumeSchedules{}),
		with(PutPassphrase{Sealed: []byte{1, 2}, Generation: 3}),
		with(KeepAddress{"192.0.2.53"}),
		with(NoteTrial{}),
		with(StartOutage{[]string{"region/us"}, units.Duration(time.Minute), units.Duration(time.Second), true}),
		with(ShowPassphrase{OldKeys: 2}),
		with(DetectOutage{"d17", []string{"endpoint/us/a"}}),
		with(NoteProgress{ID: "d17", Step: 2, Retries: 1, Problem: "the receiver returned 503", Code: 503}),
		with(JudgeDrill{"d17", []policy.DrillCheck{{Name: "overload", Result: policy.CheckFail, Text: "pool/eu is overloaded"}}}),
		with(AdmitMember{name("catalog.example"), name("shop.example.com")}),
		with(BindSecret{"token", &secrets.Binding{Uses: []string{"probe"}, Destinations: []string{"192.0.2.0/24"}}}),
		with(EditForeignKeys{name("example.com"), foreignKey(3), foreignKey(4)}),
		with(UnsignZone{name("example.com"), true}),
		with(StepSignings{[]ZoneFindings{{name("example.com"), rollover.Findings{Changed: 7, Served: true, Behind: []string{"node ns2"}, LargestTTL: 300, Parent: parentWith("example.com", 1)}, zoneKeys(2)}}}),
		with(PutToken{policy.Token{ID: "0a1b2c3d", Name: "ci", Hash: bytes.Repeat([]byte{9}, 32), Role: policy.RoleNode, CreatedBy: "testtoke"}, units.Duration(time.Hour), []byte{1, 2}}),
		with(DeleteToken{"0a1b2c3d"}),
		with(PutTSIGKey{tsigkey.Key{Name: name("acme"), Algorithm: "hmac-sha256", Sealed: []byte{1}, Rate: 60, Grants: []tsigkey.Grant{{Match: tsigkey.GrantSubtree, Name: name("example.com"), Types: []uint16{16}}}}}),
		with(EditTSIGKey{name("acme"), &[]tsigkey.Grant{}, new(10), new(true), []byte{2}, true}),
		with(DeleteTSIGKey{name("acme")}),
		with(UpdateZone{"01", 1_900_000_000, name("acme"), name("example.com"), []UpdateRecord{{name("example.com"), classAny, 6, 0, nil}}, []UpdateRecord{{name("a.example.com"), classIN, 1, 60, []byte{192, 0, 2, 1}}}}),
		with(ClaimCertificate{"c1", "https://ca.example/dir", []string{"example.com"}, "ns1", 1, []byte{1}, []policy.CertificateChallenge{{Name: name("_acme-challenge.example.com"), Text: "x"}}}),
		with(FinishCertificate{ID: "c1", Holder: "ns1", Chain: [][]byte{{1}}, Sealed: []byte{2}, Expires: 3}),
		with(Rollback{17, true}),
		with(PutObject{Config: policy.Config{Pools: conf.Pools[:1]}, Force: true}),
		with(DeleteObject{Object: "pool/us", Force: true}),
		with(PutUser{policy.User{Name: "anna", Password: []byte{1, 0}, Role: policy.RoleEditor, Scopes: policy.Scopes{"zone/example.com"}, Disabled: true}}),
		with(UpdateUser{"anna", policy.RoleOperator, policy.Scopes{"pool/us"}, new(false), []byte{2, 0}, "5e55"}),
		with(DeleteUser{"anna"}),
		with(PutSession{policy.Session{ID: "5e55", User: "anna", Token: "0a1b2c3d", Subject: "anna@example.com", Role: policy.RoleEditor, Scopes: policy.Scopes{"zone/*"}}}),
		with(TouchSessions{[]string{"5e55", "5e56"}}),
		with(DeleteSession{"5e55"}),
		with(CopySession{"5e55", "5e56"}),
		with(EndAccess{"user/anna", true, true}),
		with(PutOIDC{&policy.OIDC{Issuer: "https://id.example.com", ClientID: "meridian", ClientSecret: &secrets.Ref{Secret: "oidc"}, RedirectURL: "https://gtm.example.com/api/v1/auth/oidc/callback",
			Scopes: []string{"openid"}, GroupsClaim: "roles", Domains: []string{"example.com"}, Roles: []policy.OIDCRole{{Group: "dns", Role: policy.RoleEditor, Limits: policy.Scopes{"zone/*"}}, {Email: "a@example.com", Role: policy.RoleAdmin}}}}),
		with(PutNotified{map[string]uint64{"ops": 17, "b": 3}}),
		with(PutReceiverFailure{"ops", "refused"}),
		with(PutDraft{"d17", "a title", []byte{1, 0, 255}}),
		with(ReviewDraft{"d17", true, "well"}),
		with(PublishDraft{"d17"}),
		with(CloseDraft{"d17"}),
		with(StartCanary{"d17", []string{"ns1"}, units.Duration(time.Minute), true, []string{"signal:slo"}}),
		with(EndCanary{"d17", "why", true}),
		func() Change {
			c := with(PutSwitch{"window", true})
			c.Override = []string{"keep"}
			return c
		}(),
		with(DeleteSwitch{"window"}),
		with(StartDrill{"weekly", true, 1_750_000_000_000_000_000}),
		with(StepDrill{"d17", 3}),
		with(SettleDrill{"d17", 2, []policy.DrillCheck{{Name: "capacity", Result: policy.CheckWarn, Text: "eu gets 12 % of all clients more"}}, 1_750_000_000_000_000_000, []string{"ns3"}, 503, "it answers 503", 0, false}),
		with(StartFailover{"leave-us"}),
		with(RetryStep{"d17", "out", true}),
		with(SkipStep{"d17", "scale"}),
		with(ApproveDrill{"d17"}),
		with(AbortDrill{"d17"}),
		with(NoteSchedules{[]string{"weekly"}}),
		with(PutReport{policy.EvacuationReport{ID: "d17", Kind: "drill", Title: "weekly", Drill: "d17", Plan: "weekly", Targets: []string{"region/us"}, Result: "done", RTO: units.Duration(90 * time.Second), Reached: units.Duration(31 * time.Second), Met: new(true),
			At:    policy.EvacuationTimes{First: 1, Decided: 2, Committed: 3, Published: 4, Closed: 5, Restored: 6, Recovered: 7, Ended: 8},
			Nodes: []policy.EvacuationNode{{Node: "ns1", Reachable: true, Published: 4, MaxTTL: 30, Closes: 5, LastNamed: 6}}}}),
		with(Restore{"c1/17", true, true, true, 4711, []byte{0, 1, 2}, false}),
		with(PutIncidents{"ops", []string{"many", "pool/eu"}}),
		with(RaiseSerials{[]string{"www.example.com"}, true, 1_750_000_000}),
		with(RecordResolutions{[]policy.Resolution{{Name: name("db.example.net"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.7"), netip.MustParseAddr("2001:db8::7")}, TTL: 60,
			At: 1_750_000_000_000_000_000, Quick: 2, Failing: 1_750_000_000_000_000_001, Error: "2 of 3 vantages get no answer; ns1: NXDOMAIN"}}}),
		with(RecordWeights{[]policy.ClientWeights{{Key: "layout/1f", Layout: "1f", Source: "population", Volume: 1, Classes: []policy.ClassWeight{{Orders: [][]uint8{{1, 0}}, Share: 1}}}}, []string{"service/www.example.com"}}),
		with(PutEndpoint{Pool: "us", Endpoint: policy.Endpoint{Name: "c", Owner: new("terraform:us"), Address: netip.MustParseAddr("192.0.2.3")}, ReplaceRecords: true}),
		with(DeleteEndpoint{Pool: "us", Name: "a"}),
		with(ExpireEndpoint{Pool: "us", Name: "a", Down: 600e9}),
		with(EndDrains{Drains: map[string]uint64{"c17": 20}}),
		with(StepPrimaries{[]string{"db"}, "node/ns1/17"}),
		with(FailSwitchover{"db", "node/ns1/17", "the webhook answers 503"}),
		with(Batch{[]Part{{new(uint64(3)), "part", DeleteZone{name("example.org")}}, {nil, "", PutControl{Target: "region/us", Action: policy.Drain}}}}),
	}
}

// checkGolden compares bytes with a golden file of hex lines, or rewrites the file with -update.
func checkGolden(t *testing.T, file string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", file+".golden")
	var lines strings.Builder
	for b := range chunks(got, 32) {
		lines.WriteString(hex.EncodeToString(b) + "\n")
	}

	if *update {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(lines.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}

	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(want) != lines.String() {
		raw, _ := hex.DecodeString(strings.ReplaceAll(string(want), "\n", ""))
		t.Errorf("%s: the bytes are not the golden ones any more. Logs and journals of running clusters hold the old ones: raise the version, or undo.\n got %q\nwant %q", file, got, raw)
	}
}

func chunks(b []byte, n int) func(func([]byte) bool) {
	return func(yield func([]byte) bool) {
		for len(b) > 0 {
			k := min(n, len(b))
			if !yield(b[:k]) {
				return
			}
			b = b[k:]
		}
	}
}

func TestGolden(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range sampleChanges(t) {
		kind := KindOf(c.Body)
		seen[kind] = true
		b, err := Encode(c)
		if err != nil {
			t.Fatalf("Encode(%s): %v", kind, err)
		}

		checkGolden(t, kind, b)
		back, err := Decode(b)
		if err != nil {
			t.Fatalf("Decode(%s): %v", kind, err)
		}

		if z, ok := back.Body.(PutZone); ok { // a tree is compared by content
			want := c.Body.(PutZone).Zone
			if z.Zone.Owners.Sum() != want.Owners.Sum() || z.Zone.Name != want.Name || z.Zone.Records != want.Records {
				t.Errorf("%s: another zone came back", kind)
			}
			back.Body, c.Body = nil, nil
		}

		if !reflect.DeepEqual(back, c) {
			t.Errorf("%s came back as\n%+v, not\n%+v", kind, back, c)
		}
	}

	for _, k := range kindsByName {
		if !seen[k.name] {
			t.Errorf("%s has no golden bytes", k.name)
		}
	}

	entries, err := filepath.Glob("testdata/*.golden")
	if err != nil {
		t.Fatal(err)
	}

	for _, e := range entries {
		if k := strings.TrimSuffix(filepath.Base(e), ".golden"); !seen[k] && k != "state" && !strings.HasPrefix(k, "state-") {
			t.Errorf("%s is of a kind that is gone; logs may still hold it", e)
		}
	}
}

// fullState returns a state with a row in every table older than feature.Zones.
func fullState(t testingT) *policy.State {
	cl := startCluster(t)
	for _, c := range sampleChanges(t) {
		if requiredLevel(c.Body) >= feature.Zones { // zonesState has those, so that these bytes stay as they were released
			continue
		}
		c.IfMatch, c.Request = nil, "r-"+KindOf(c.Body)
		switch c.Body.(type) {
		case InitCluster, RecoverCluster, EditZone, Batch, DeleteMember, DeleteZone, DeleteControl, DeleteSecret, DeleteSignal, CommitStaged, PutConfig, StageChunk, ResumeEndpoint, Restore:
		default:
			cl.apply(c)
		}
	}

	cl.accept(PutMember{ID: "m3", Node: "ns3"})
	cl.accept(DeleteMember{"m3"})
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(2 * time.Hour)})
	cl.accept(StageChunk{"s-1", 0, []byte("abc")})

	for _, c := range sampleChanges(t) {
		if p, ok := c.Body.(PutConfig); ok {
			cl.accept(PutConfig{Config: p.Config, Merge: true, Force: true})
		}
	}

	cl.apply(Change{Request: "refused", Body: DeleteZone{name("gone.example")}})
	cl.withSteeringLevel()
	for _, c := range sampleChanges(t) {
		switch c.Body.(type) {
		case PutLatency, PutLoad:
			cl.accept(c.Body)
		}
	}

	cl.withLevel(feature.Health)
	for _, c := range sampleChanges(t) {
		if _, ok := c.Body.(PutSignal); ok {
			cl.accept(c.Body)
		}
	}

	cl.withLevel(feature.Review)
	cl.withEditors().accept(PutObject{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "four", Kinds: []string{"zone"}, Approvals: 2}}}})
	cl.createDraft("anna", putRegion("draft", 1))
	cl.apply(Change{Request: "told", Actor: "alice", From: "192.0.2.7", Reason: "why", Clock: 1_750_000_000_000_000_000, Body: DeleteZone{name("gone.example")}})
	cl.accept(PutUser{policy.User{Name: "bert", Password: []byte{1}, Role: policy.RoleEditor}})
	cl.accept(PutSession{policy.Session{ID: strings.Repeat("5e", 32), User: "bert"}})
	cl.accept(putReceiver(notification.Receiver{Name: "ops", Slack: &notification.SlackReceiver{URL: secrets.Ref{Secret: "token"}}, Route: &notification.Route{
		Regions: []string{"us"}, Services: []dnszone.Name{name("www.example.com")}, Severities: []string{notification.Critical}, Events: []string{"pool"}}}))
	cl.accept(PutNotified{map[string]uint64{"ops": 17}})
	cl.withLevel(feature.Drill)
	cl.accept(PutSwitch{"window", true})
	cl.accept(PutObject{Config: policy.Config{SafetyRules: []policy.SafetyRule{{Name: "slow", MinBetween: units.Duration(time.Second)}}}})
	cl.accept(PutControl{Target: "endpoint/us/b", Action: policy.Drain})
	cl.accept(PutObject{Config: policy.Config{DrillPlans: []policy.DrillPlan{fullDrillPlan()}}})
	cl.accept(NoteSchedules{[]string{"failover"}})
	cl.accept(StartDrill{Plan: "failover", Practice: true})
	cl.accept(PutReport{policy.EvacuationReport{ID: "f17", Kind: "failover", Title: "region/us", Targets: []string{"region/us"}, Result: "recovered"}})
	cl.withLevel(feature.Restore)
	cl.accept(PutIncidents{"ops", []string{"pool/eu", "many", "pool/eu"}})
	cl.withLevel(feature.Roles)
	cl.withDatabases()
	cl.accept(RecordResolutions{[]policy.Resolution{{Name: name("db.example.net"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.7")}, TTL: 60, At: 1_900_000_000_000_000_000}}})
	return cl.s
}

// zonesState returns a state with a row in every table of feature.Zones.
func zonesState(t *testing.T) *policy.State {
	cl := clusterWithKeys(t)
	cl.accept(PutObject{Config: policy.Config{ZoneTransfers: []policy.ZoneTransfer{{Name: "all", Zones: []dnszone.Name{name("*")}, Secondaries: []string{"192.0.2.53"}, FollowHealth: true}}}})
	cl.accept(secondaryOf("example.org", false))
	cl.transferIn(zone(t, "example.org"))
	begun := cl.lastStep("example.org")
	cl.accept(RecordFetches{[]Fetch{{Zone: begun.Zone, Asked: begun.Asked, Whole: true, Sets: dnszone.AppendRRset([]byte(begun.Zone), *zone(t, "example.org").SOA())}}})
	s, key := cl.s.Clone(), name("example.com").Key()
	s.Takeovers.Set(begun.Zone.Key(), *s.Signings.Ref(key))
	s.Certificates.Set("c1", policy.Certificate{ID: "c1", Sealed: []byte{1}, Account: []byte{2}})
	s.Lingering.Set(key, 17)
	s.Released.Set(key, name("catalog.example"))
	s.Updates.Set("01", policy.UpdateAnswer{Index: 7, Rcode: 5, Reason: "why"})
	return s
}

// weightsState returns a state with one row of client weights.
func weightsState() *policy.State {
	s := policy.NewState()
	s.Weights.Set("layout/1f", policy.ClientWeights{
		Key: "layout/1f", Layout: "1f", Source: "population", Volume: 1, Classes: []policy.ClassWeight{{Orders: [][]uint8{{1, 0}}, Share: 1}},
	})
	return s
}

// registrationsState returns a state with a row in each table of feature.Endpoints.
func registrationsState() *policy.State {
	s := policy.NewState()
	s.Registrants.Set("endpoint/us/a", "0a1b2c3d")
	s.EmptiedDrains.Set("c17", policy.EmptiedDrain{Target: "address/192.0.2.1", Index: 20, Endpoints: []string{"endpoint/us/b"}})
	return s
}

// machinesState returns a state with the table and the fields of feature.Machines.
func machinesState() *policy.State {
	m := policy.Machine{Name: "a", ID: "A"}
	s := policy.NewState()
	s.Registrations.Set("endpoint/us/a", policy.Registration{Machine: m.ID, RevivedAt: 1, ReturnedAt: 2})
	s.Controls.Set("c17", policy.Control{
		ID: "c17", Target: "endpoint/us/a", Action: policy.Drain,
		Binding: &policy.MachineBinding{Machines: []policy.Machine{m}, Pools: []string{"us"}, Linger: fleetRemoveAfter, GoneAt: 3, Assumed: true},
		Deleted: []policy.DeletedServer{{Host: "192.0.2.1", Target: "endpoint/us/a", At: 3, Gone: &policy.GoneServer{Machine: m, Owner: "sidecar:web"}}},
	})
	return s
}

// keptState returns a state with an audit entry that was kept after its eviction.
func keptState() *policy.State {
	s := policy.NewState()
	s.AuditKept.Set("user/anna zone.put 0000000000000007", auditlog.Record{Seq: 7, Hash: "0a1b", Entry: []byte(`{"seq":7,"index":9,"clock":1,"actor":"user/anna","kind":"zone.put"}`)})
	return s
}

// TestStateGolden pins the bytes and the hash of a whole state. Nodes compare hashes with nodes of the previous version
// (I-15), and start from its journals.
func TestStateGolden(t *testing.T) {
	states := map[string]*policy.State{"state": fullState(t), "state-zones": zonesState(t), "state-shedding": sheddingState(), "state-weights": weightsState()}
	states["state-sources"] = sourcesState()
	states["state-registrations"] = registrationsState()
	states["state-kept"] = keptState()
	states["state-losses"] = lossesState()
	states["state-undrains"] = policy.NewState()
	states["state-undrains"].Undrains.Set("region/us", 1)
	states["state-entries"] = policy.NewState()
	states["state-entries"].EntryPoints.Set(wwwHost, leadsElsewhere)
	states["state-unpruned"] = policy.NewState()
	states["state-unpruned"].Unpruned.Set("notification/pager", true)
	states["state-machines"] = machinesState()
	states["state-tokens"] = policy.NewState()
	states["state-tokens"].FormerTokens.Set("0a1b2c3d", policy.FormerToken{Name: "ci", GoneAt: 1, Job: true})
	states["state-stops"] = policy.NewState()
	states["state-stops"].Stops.Set("6f1c", policy.Stop{
		Node: "ns3", Index: 18, Confirmed: &policy.StopConfirmation{At: 1, Actor: "t", Served: 17}, Shutdown: &sampleShutdown,
	})
	states["state-failing"] = policy.NewState()
	states["state-failing"].FailingReceivers.Set("ops", "refused")
	states["state-former"] = policy.NewState()
	states["state-former"].FormerAddresses.Set("192.0.2.53", policy.FormerAddress{Node: "ns3", Kind: policy.FormerAdvertised})
	seen := map[byte]bool{}
	for _, table := range tables {
		empty := true
		for _, s := range states {
			table.Each(s, func(string, any) { empty = false })
		}

		if empty {
			t.Errorf("table %q is empty in the sample state, so that its bytes are not checked", table.Tag())
		}
		if seen[table.Tag()] {
			t.Errorf("two tables have the tag %q", table.Tag())
		}
		seen[table.Tag()] = true
	}

	for name, s := range states {
		var b bytes.Buffer
		if err := WriteState(&b, s); err != nil {
			t.Fatal(err)
		}
		checkGolden(t, name, b.Bytes())
		roundTrip(t, s)
	}
}
