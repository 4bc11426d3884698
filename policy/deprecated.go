package policy

import (
	"cmp"
	"encoding/json"
	"io"
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/acmecert"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/cowtree"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/feed"
	"github.com/meridian-gtm/meridian/policy/location"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/querystats"
	"github.com/meridian-gtm/meridian/policy/schedule"
	"github.com/meridian-gtm/meridian/policy/secrets"
	"github.com/meridian-gtm/meridian/policy/textfile"
	"github.com/meridian-gtm/meridian/policy/tsigkey"
	"github.com/meridian-gtm/meridian/policy/units"
	"github.com/meridian-gtm/meridian/policy/zonesign"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [apierr.Collect].
func Collect(check func(p *apierr.Problems)) (found apierr.Problems) { return apierr.Collect(check) }

// Deprecated: Use [apierr.Kind].
type Kind = apierr.Kind

// Deprecated: Use [apierr.NotFound].
const NotFound = apierr.NotFound

// Deprecated: Use [apierr.Invalid].
const Invalid = apierr.Invalid

// Deprecated: Use [apierr.Conflict].
const Conflict = apierr.Conflict

// Deprecated: Use [apierr.Stale].
const Stale = apierr.Stale

// Deprecated: Use [apierr.Forbidden].
const Forbidden = apierr.Forbidden

// Deprecated: Use [apierr.Unsafe].
const Unsafe = apierr.Unsafe

// Deprecated: Use [apierr.NotLeader].
const NotLeader = apierr.NotLeader

// Deprecated: Use [apierr.Unavailable].
const Unavailable = apierr.Unavailable

// Deprecated: Use [apierr.TooMany].
const TooMany = apierr.TooMany

// Deprecated: Use [apierr.Unsupported].
const Unsupported = apierr.Unsupported

// Deprecated: Use [apierr.Problem].
type Problem = apierr.Problem

// Deprecated: Use [apierr.Error].
type Error = apierr.Error

// Deprecated: Use [apierr.Errorf].
func Errorf(kind apierr.Kind, format string, args ...any) *apierr.Error {
	return apierr.Errorf(kind, format, args...)
}

// Deprecated: Use [apierr.KindOf].
func KindOf(err error) apierr.Kind { return apierr.KindOf(err) }

// Deprecated: Use [apierr.Problems].
type Problems = apierr.Problems

// Deprecated: Use [apierr.CheckLabel].
func CheckLabel(s string) error { return apierr.CheckLabel(s) }

// Deprecated: Use [cowtree.Tree].
type Tree[V any] = cowtree.Tree[V]

// Deprecated: Use [cowtree.New].
func NewTree[V any](hash func(key string, v V) uint64) *cowtree.Tree[V] { return cowtree.New(hash) }

// Deprecated: Use [dnszone.SerialAfter].
func SerialAfter(a, b uint32) bool { return dnszone.SerialAfter(a, b) }

// Deprecated: Use [dnszone.SOATimers].
type SOATimers = dnszone.SOATimers

// Deprecated: Use [dnszone.ReadSOATimers].
func ReadSOATimers(rdata []byte) dnszone.SOATimers { return dnszone.ReadSOATimers(rdata) }

// Deprecated: Use [dnszone.Filler].
type Filler = dnszone.Filler

// Deprecated: Use [dnszone.ASCIIName].
func ASCIIName(text string) (string, error) { return dnszone.ASCIIName(text) }

// Deprecated: Use [dnszone.Lookup].
func Lookup(owners *cowtree.Tree[*dnszone.Owner], apex, n dnszone.Name) (o *dnszone.Owner, at dnszone.Name, hidden bool) {
	return dnszone.Lookup(owners, apex, n)
}

// Deprecated: Use [dnszone.Name].
type Name = dnszone.Name

// Deprecated: Use [dnszone.Root].
const Root = dnszone.Root

// Deprecated: Use [dnszone.MaxNameLength].
const MaxName = dnszone.MaxNameLength

// Deprecated: Use [dnszone.ParseName].
func ParseName(text string) (dnszone.Name, error) { return dnszone.ParseName(text) }

// Deprecated: Use [dnszone.MustName].
func MustName(text string) dnszone.Name { return dnszone.MustName(text) }

// Deprecated: Use [dnszone.AppendKey].
func AppendKey(dst, wire []byte) []byte { return dnszone.AppendKey(dst, wire) }

// Deprecated: Use [dnszone.IsSignatureOrDenial].
func IsProof(typ uint16) bool { return dnszone.IsSignatureOrDenial(typ) }

// Deprecated: Use [dnszone.TypeRRSIG].
const TypeRRSIG = dnszone.TypeRRSIG

// Deprecated: Use [dnszone.TypeNSEC].
const TypeNSEC = dnszone.TypeNSEC

// Deprecated: Use [dnszone.TypeDNSKEY].
const TypeDNSKEY = dnszone.TypeDNSKEY

// Deprecated: Use [dnszone.TypeNSEC3].
const TypeNSEC3 = dnszone.TypeNSEC3

// Deprecated: Use [dnszone.TypeNSEC3PARAM].
const TypeNSEC3PARAM = dnszone.TypeNSEC3PARAM

// Deprecated: Use [dnszone.TypeCDS].
const TypeCDS = dnszone.TypeCDS

// Deprecated: Use [dnszone.TypeCDNSKEY].
const TypeCDNSKEY = dnszone.TypeCDNSKEY

// Deprecated: Use [dnszone.ParamIPv4Hint].
const ParamIPv4Hint = dnszone.ParamIPv4Hint

// Deprecated: Use [dnszone.ParamIPv6Hint].
const ParamIPv6Hint = dnszone.ParamIPv6Hint

// Deprecated: Use [dnszone.ReadSVCB].
func ReadSVCB(rdata []byte) (priority uint16, target, params []byte) { return dnszone.ReadSVCB(rdata) }

// Deprecated: Use [dnszone.SVCBParam].
func Param(params []byte, key uint16) ([]byte, bool) { return dnszone.SVCBParam(params, key) }

// Deprecated: Use [dnszone.NameFromRData].
func DataName(wire []byte) dnszone.Name { return dnszone.NameFromRData(wire) }

// Deprecated: Use [dnszone.TypeA].
const TypeA = dnszone.TypeA

// Deprecated: Use [dnszone.TypeNS].
const TypeNS = dnszone.TypeNS

// Deprecated: Use [dnszone.TypeCNAME].
const TypeCNAME = dnszone.TypeCNAME

// Deprecated: Use [dnszone.TypeSOA].
const TypeSOA = dnszone.TypeSOA

// Deprecated: Use [dnszone.TypeMX].
const TypeMX = dnszone.TypeMX

// Deprecated: Use [dnszone.TypeTXT].
const TypeTXT = dnszone.TypeTXT

// Deprecated: Use [dnszone.TypeAAAA].
const TypeAAAA = dnszone.TypeAAAA

// Deprecated: Use [dnszone.TypeSRV].
const TypeSRV = dnszone.TypeSRV

// Deprecated: Use [dnszone.TypeDNAME].
const TypeDNAME = dnszone.TypeDNAME

// Deprecated: Use [dnszone.TypeDS].
const TypeDS = dnszone.TypeDS

// Deprecated: Use [dnszone.TypeSVCB].
const TypeSVCB = dnszone.TypeSVCB

// Deprecated: Use [dnszone.TypeHTTPS].
const TypeHTTPS = dnszone.TypeHTTPS

// Deprecated: Use [dnszone.TypeANY].
const TypeANY = dnszone.TypeANY

// Deprecated: Use [dnszone.MaxTTL].
const MaxTTL = dnszone.MaxTTL

// Deprecated: Use [dnszone.MaxRDataLength].
const MaxData = dnszone.MaxRDataLength

// Deprecated: Use [dnszone.RRset].
type RRset = dnszone.RRset

// Deprecated: Use [dnszone.Owner].
type Owner = dnszone.Owner

// Deprecated: Use [dnszone.Zone].
type Zone = dnszone.Zone

// Deprecated: Use [dnszone.New].
func NewZone(name dnszone.Name) *dnszone.Zone { return dnszone.New(name) }

// Deprecated: Use [dnszone.LinkOwner].
func Adopt(owners *cowtree.Tree[*dnszone.Owner], apex, name dnszone.Name) {
	dnszone.LinkOwner(owners, apex, name)
}

// Deprecated: Use [dnszone.UnlinkOwner].
func Orphan(owners *cowtree.Tree[*dnszone.Owner], apex, name dnszone.Name) {
	dnszone.UnlinkOwner(owners, apex, name)
}

// Deprecated: Use [dnszone.NameOfKey].
func NameOfKey(key string) dnszone.Name { return dnszone.NameOfKey(key) }

// Deprecated: Use [dnszone.AppendRRset].
func AppendRRset(b []byte, set dnszone.RRset) []byte { return dnszone.AppendRRset(b, set) }

// Deprecated: Use [dnszone.Parse].
func ParseZone(b []byte) (*dnszone.Zone, error) { return dnszone.Parse(b) }

// Deprecated: Use [dnszone.ParseRRset].
func ParseRRset(b []byte) (dnszone.RRset, error) { return dnszone.ParseRRset(b) }

// Deprecated: Use [feature.Cookies].
const FeatureCookies = feature.Cookies

// Deprecated: Use [feature.Steering].
const FeatureSteering = feature.Steering

// Deprecated: Use [feature.Health].
const FeatureHealth = feature.Health

// Deprecated: Use [feature.Access].
const FeatureAccess = feature.Access

// Deprecated: Use [feature.Review].
const FeatureReview = feature.Review

// Deprecated: Use [feature.Drill].
const FeatureDrill = feature.Drill

// Deprecated: Use [feature.Restore].
const FeatureRestore = feature.Restore

// Deprecated: Use [feature.Roles].
const FeatureRoles = feature.Roles

// Deprecated: Use [feature.Zones].
const FeatureZones = feature.Zones

// Deprecated: Use [feature.Guards].
const FeatureGuards = feature.Guards

// Deprecated: Use [feature.Latest].
const FeatureLevel = feature.Latest

// Deprecated: Use [monitor.Cause].
type Cause = monitor.Cause

// Deprecated: Use [monitor.CauseNone].
const CauseNone = monitor.CauseNone

// Deprecated: Use [monitor.CauseTimeout].
const CauseTimeout = monitor.CauseTimeout

// Deprecated: Use [monitor.CauseRefused].
const CauseRefused = monitor.CauseRefused

// Deprecated: Use [monitor.CauseReset].
const CauseReset = monitor.CauseReset

// Deprecated: Use [monitor.CauseUnreachable].
const CauseUnreachable = monitor.CauseUnreachable

// Deprecated: Use [monitor.CauseDNS].
const CauseDNS = monitor.CauseDNS

// Deprecated: Use [monitor.CauseTLS].
const CauseTLS = monitor.CauseTLS

// Deprecated: Use [monitor.CauseCertificate].
const CauseCertificate = monitor.CauseCertificate

// Deprecated: Use [monitor.CauseStatus].
const CauseStatus = monitor.CauseStatus

// Deprecated: Use [monitor.CauseContent].
const CauseContent = monitor.CauseContent

// Deprecated: Use [monitor.CauseProtocol].
const CauseProtocol = monitor.CauseProtocol

// Deprecated: Use [monitor.CauseRole].
const CauseRole = monitor.CauseRole

// Deprecated: Use [monitor.CauseLag].
const CauseLag = monitor.CauseLag

// Deprecated: Use [monitor.CauseNotSent].
const CauseNotSent = monitor.CauseNotSent

// Deprecated: Use [monitor.CauseExec].
const CauseExec = monitor.CauseExec

// Deprecated: Use [monitor.CauseOther].
const CauseOther = monitor.CauseOther

// Deprecated: Use [monitor.ProbeTarget].
type ProbeTarget = monitor.ProbeTarget

// Deprecated: Use [monitor.PathStep].
type PathStep = monitor.PathStep

// Deprecated: Use [monitor.MaxPathSteps].
const MaxPathSteps = monitor.MaxPathSteps

// Deprecated: Use [monitor.ParseJSONPath].
func ParseJSONPath(text string) ([]monitor.PathStep, error) { return monitor.ParseJSONPath(text) }

// Deprecated: Use [monitor.Monitor].
type Monitor = monitor.Monitor

// Deprecated: Use [monitor.ResumeManual].
const Manual = monitor.ResumeManual

// Deprecated: Use [monitor.RolePrimary].
const RolePrimary = monitor.RolePrimary

// Deprecated: Use [monitor.RoleReplica].
const RoleReplica = monitor.RoleReplica

// Deprecated: Use [monitor.RoleObserve].
const RoleObserve = monitor.RoleObserve

// Deprecated: Use [monitor.DatabaseCheck].
type DatabaseCheck = monitor.DatabaseCheck

// Deprecated: Use [monitor.RedisCheck].
type RedisCheck = monitor.RedisCheck

// Deprecated: Use [monitor.Sentinels].
type Sentinels = monitor.Sentinels

// Deprecated: Use [monitor.MaxSentinels].
const MaxSentinels = monitor.MaxSentinels

// Deprecated: Use [monitor.HTTPCheck].
type HTTPCheck = monitor.HTTPCheck

// Deprecated: Use [monitor.HTTPRoles].
type HTTPRoles = monitor.HTTPRoles

// Deprecated: Use [monitor.MaxRequestBody].
const MaxRequestBody = monitor.MaxRequestBody

// Deprecated: Use [monitor.MaxRequestHeaders].
const MaxRequestHeaders = monitor.MaxRequestHeaders

// Deprecated: Use [monitor.MaxRedirects].
const MaxRedirects = monitor.MaxRedirects

// Deprecated: Use [monitor.BodyCheck].
type BodyCheck = monitor.BodyCheck

// Deprecated: Use [monitor.JSONCheck].
type JSONCheck = monitor.JSONCheck

// Deprecated: Use [monitor.StatusRange].
type StatusRange = monitor.StatusRange

// Deprecated: Use [monitor.HTTPStatuses].
func Statuses(list ...int) []monitor.StatusRange { return monitor.HTTPStatuses(list...) }

// Deprecated: Use [monitor.TCPCheck].
type TCPCheck = monitor.TCPCheck

// Deprecated: Use [monitor.TLSCheck].
type TLSCheck = monitor.TLSCheck

// Deprecated: Use [monitor.ICMPCheck].
type ICMPCheck = monitor.ICMPCheck

// Deprecated: Use [monitor.DNSCheck].
type DNSCheck = monitor.DNSCheck

// Deprecated: Use [monitor.DNSTypes].
var DNSTypes = monitor.DNSTypes

// Deprecated: Use [monitor.DNSRCodes].
var DNSRCodes = monitor.DNSRCodes

// Deprecated: Use [monitor.GRPCCheck].
type GRPCCheck = monitor.GRPCCheck

// Deprecated: Use [monitor.UDPCheck].
type UDPCheck = monitor.UDPCheck

// Deprecated: Use [monitor.TLSDisable].
const TLSDisable = monitor.TLSDisable

// Deprecated: Use [monitor.TLSRequire].
const TLSRequire = monitor.TLSRequire

// Deprecated: Use [monitor.TLSVerify].
const TLSVerify = monitor.TLSVerify

// Deprecated: Use [monitor.ExecCheck].
type ExecCheck = monitor.ExecCheck

// Deprecated: Use [monitor.CassandraCheck].
type CassandraCheck = monitor.CassandraCheck

// Deprecated: Use [monitor.CassandraDefaultQuery].
const CassandraSelf = monitor.CassandraDefaultQuery

// Deprecated: Use [monitor.CassandraConsistencies].
var Consistencies = monitor.CassandraConsistencies

// Deprecated: Use [monitor.MongoDBCheck].
type MongoDBCheck = monitor.MongoDBCheck

// Deprecated: Use [monitor.TLSTrust].
type TLSTrust = monitor.TLSTrust

// Deprecated: Use [monitor.AgreeMajority].
const AgreeMajority = monitor.AgreeMajority

// Deprecated: Use [monitor.AgreeAll].
const AgreeAll = monitor.AgreeAll

// Deprecated: Use [monitor.AgreeAny].
const AgreeAny = monitor.AgreeAny

// Deprecated: Use [monitor.Quorum].
type Quorum = monitor.Quorum

// Deprecated: Use [monitor.VantageRule].
type VantageRule = monitor.VantageRule

// Deprecated: Use [monitor.Set].
type MonitorSet = monitor.Set

// Deprecated: Use [monitor.MaxSetSize].
const MaxMonitors = monitor.MaxSetSize

// Deprecated: Use [monitor.StaleKeep].
const StaleKeep = monitor.StaleKeep

// Deprecated: Use [monitor.StaleUp].
const StaleUp = monitor.StaleUp

// Deprecated: Use [monitor.StaleDown].
const StaleDown = monitor.StaleDown

// Deprecated: Use [monitor.StaleUnknown].
const StaleUnknown = monitor.StaleUnknown

// Deprecated: Use [monitor.SignalCheck].
type SignalCheck = monitor.SignalCheck

// Deprecated: Use [querystats.MaxSamplingPeriod].
const MaxSampling = querystats.MaxSamplingPeriod

// Deprecated: Use [querystats.MaxSampledQueries].
const MaxSampled = querystats.MaxSampledQueries

// Deprecated: Use [querystats.MaxTallies].
const MaxTop = querystats.MaxTallies

// Deprecated: Use [querystats.SampleRequest].
type SampleRequest = querystats.SampleRequest

// Deprecated: Use [querystats.SampledQuery].
type SampledQuery = querystats.SampledQuery

// Deprecated: Use [querystats.Tally].
type Tally = querystats.Tally

// Deprecated: Use [querystats.QuerySample].
type QuerySample = querystats.QuerySample

// Deprecated: Use [querystats.SampledClient].
func SampledClient(a netip.Addr) netip.Prefix { return querystats.SampledClient(a) }

// Deprecated: Use [querystats.Summary].
type Stats = querystats.Summary

// Deprecated: Use [querystats.NodeStats].
type NodeStats = querystats.NodeStats

// Deprecated: Use [querystats.TransportRates].
type TransportRates = querystats.TransportRates

// Deprecated: Use [querystats.AnswerRates].
type AnswerRates = querystats.AnswerRates

// Deprecated: Use [querystats.TrafficInterval].
type TrafficInterval = querystats.TrafficInterval

// Deprecated: Use [querystats.EndpointCount].
type EndpointCount = querystats.EndpointCount

// Deprecated: Use [querystats.ServiceCount].
type ServiceCount = querystats.ServiceCount

// Deprecated: Use [querystats.MaxDegradedServices].
const MaxShort = querystats.MaxDegradedServices

// Deprecated: Use [querystats.DegradedService].
type ServiceShort = querystats.DegradedService

// Deprecated: Use [secrets.Ref].
type SecretRef = secrets.Ref

// Deprecated: Use [secrets.Secret].
type Secret = secrets.Secret

// Deprecated: Use [textfile.NewReader].
func ReadText(r io.Reader) io.Reader { return textfile.NewReader(r) }

// Deprecated: Use [textfile.Normalize].
func PlainText(data []byte) []byte { return textfile.Normalize(data) }

// Deprecated: Use [units.Percent].
type Percent = units.Percent

// Deprecated: Use [units.Amount].
type Amount = units.Amount

// Deprecated: Use [units.Duration].
type Duration = units.Duration

// Deprecated: Use [units.Seconds].
type Seconds = units.Seconds

// FixedTTL returns a TTL that is always s.
//
// Deprecated: Use a [TTL] with equal Max and Min.
func FixedTTL(s Seconds) *TTL { return &TTL{Max: s, Min: s} }

// Deprecated: Use [FailureTolerance].
type Spare = FailureTolerance

// Deprecated: Use [FailureTolerance.DescribeChanges].
func (s Spare) Changes() string { return s.DescribeChanges() }

// Deprecated: Use [FailureTolerance.DescribeVerdicts].
func (s Spare) Verdicts() string { return s.DescribeVerdicts() }

// Deprecated: Use [Alarms.RaiseWarning].
func (a *Alarms) Warn(format string, args ...any) { a.AddWarning(format, args...) }

// Deprecated: Use [Alarms.RaiseCritical].
func (a *Alarms) Alarm(format string, args ...any) { a.AddCritical(format, args...) }

// Deprecated: Use [PendingTransfer].
type Arrival = PendingTransfer

// Deprecated: Use [ReplicationStatus].
type Standing = ReplicationStatus

// Deprecated: Use [State.ReplicationStatusOf].
func (s *State) Standing(pool *Pool, e *Endpoint) *Standing { return s.ReplicationStatusOf(pool, e) }

// Deprecated: Use [MaxReplicationStatuses].
const MaxStandings = MaxReplicationStatuses

// Deprecated: Use [ChoosePrimary].
func Foremost(claims []Standing, holder int) (chosen int, by string) {
	return ChoosePrimary(claims, holder)
}

// Deprecated: Use [ByIncumbency].
const ByHolding = ByIncumbency

// Deprecated: Use [SecondaryZoneState].
type Fetched = SecondaryZoneState

// Deprecated: Use [CompletedTransfer].
type FetchedVersion = CompletedTransfer

// Deprecated: Use [MaxSecondaryRecords].
const MaxFetchedRecords = MaxSecondaryRecords

// Deprecated: Use [State.SecondaryZoneExpired].
func (s *State) Lapsed(f *Fetched, now int64) bool { return s.SecondaryZoneExpired(f, now) }

// Deprecated: Use [State.SecondarySettings].
func (s *State) SourceOf(f *Fetched) *SecondaryZone { return s.SecondarySettings(f) }

// Deprecated: Use [AnswerObservation].
type Outlook = AnswerObservation

// Deprecated: Use [TransferRRsets].
type Flat = TransferRRsets

// Deprecated: Use [auditlog.LocalEntry].
type Act = auditlog.LocalEntry

// Deprecated: Use [auditlog.LocalRefused].
const ActRefused = auditlog.LocalRefused

// Deprecated: Use [auditlog.LocalBreakGlass].
const ActBreakGlass = auditlog.LocalBreakGlass

// Deprecated: Use [ControlOverlap].
type Rivals = ControlOverlap

// Deprecated: Use [State.ControlOverlaps].
func (s *State) Rivals() map[string]Rivals { return s.ControlOverlaps() }

// Deprecated: Use [CoveredEndpoint].
type Covered = CoveredEndpoint

// Deprecated: Use [MaxCoveredEndpoints].
const MaxCovered = MaxCoveredEndpoints

// Deprecated: Use [State.CoveredEndpoints].
func (s *State) Covered(t Target) iter.Seq2[*Pool, *Endpoint] { return s.CoveredEndpoints(t) }

// Deprecated: Use [State.ObjectsInTarget].
func (s *State) Touched(target string) (list []string) { return s.ObjectsInTarget(target) }

// Deprecated: Use [ControlEffect].
type Force = ControlEffect

// Deprecated: Use [ActiveControls].
type Forces = ActiveControls

// Deprecated: Use [State.ActiveControls].
func (s *State) Forces(service string) Forces { return s.ActiveControls(service) }

// Deprecated: Use [ActiveControls.EffectOn].
func (f Forces) On(pool *Pool, e *Endpoint) Force { return f.EffectOn(pool, e) }

// Deprecated: Use [ActiveControls.WithoutServiceForceDowns].
func (f Forces) Rehearsed() Forces { return f.WithoutServiceForceDowns() }

// Deprecated: Use [Control.Active].
func (c *Control) Acts() bool { return c.Active() }

// Deprecated: Use [Control.SameStep].
func (c *Control) At(o Control) bool { return c.SameStep(o) }

// Deprecated: Use [Control.HasStepsLeft].
func (c *Control) OnItsWay() bool { return c.HasStepsLeft() }

// Deprecated: Use [Control.KeptPercent].
func (c *Control) Kept() int { return c.KeptPercent() }

// Deprecated: Use [Control.NextPhase].
func (c Control) Next(now int64, ahead units.Duration) (next Phase, over bool) {
	return c.NextPhase(now, ahead)
}

// Deprecated: Use [Control.ComparePrecedence].
func (c *Control) Outranks(other *Control) int { return c.ComparePrecedence(other) }

// Deprecated: Use [Ramp.KeptPercent].
func (r *Ramp) Kept() int { return r.KeptPercent() }

// Deprecated: Use [Imminent].
const Near = Imminent

// Deprecated: Use [State.TTLLeadTime].
func (s *State) Ahead() units.Duration { return s.TTLLeadTime() }

// Deprecated: Use [State.StepRamp].
func (s *State) Step(c Control, now int64) (next Control, gone bool) { return s.StepRamp(c, now) }

// Deprecated: Use [EvenRamp].
func Even(kept int, over units.Duration) Ramp { return EvenRamp(kept, over) }

// Deprecated: Use [feed.CheckLoad].
func Bearable(v float64) error { return feed.CheckLoad(v) }

// Deprecated: Use [feed.CheckRTT].
func Measurable(ms float64) error { return feed.CheckRTT(ms) }

// Deprecated: Use [feed.CheckLoadTarget].
func Loadable(id string) error { return feed.CheckLoadTarget(id) }

// Deprecated: Use [feed.MaxRTTMillis].
const MaxMs = feed.MaxRTTMillis

// Deprecated: Use [feed.LatencySubject].
type Subject = feed.LatencySubject

// Deprecated: Use [feed.ParseLatencySubject].
func ParseSubject(text string) (Subject, error) { return feed.ParseLatencySubject(text) }

// Deprecated: Use [State.MedianRTT].
func (s *State) Median(region string) (ms float64, known bool) { return s.MedianRTT(region) }

// Deprecated: Use [Signal.StaleAt].
func (s Signal) Due() int64 { return s.StaleAt() }

// Deprecated: Use [SignalReading].
type Reading = SignalReading

// Deprecated: Use [SignalReading.Opinion].
func (r *Reading) Voice() HealthVoice { return r.Opinion() }

// Deprecated: Use [SignalVantagePrefix].
const SignalVoice = SignalVantagePrefix

// Deprecated: Use [VantageOpinion].
type HealthVoice = VantageOpinion

// Deprecated: Use [SampleView].
type Evidence = SampleView

// Deprecated: Use [Sample.View].
func (s *Sample) Evidence(at time.Time) Evidence { return s.View(at) }

// Deprecated: Use [VantageSamples].
type VantageEvidence = VantageSamples

// Deprecated: Use [VerdictView].
type ShownVerdict = VerdictView

// Deprecated: Use [VerdictEvent].
type VerdictEdge = VerdictEvent

// Deprecated: Use [WithExactNumbers].
func ExactEdges(list []VerdictEdge) []VerdictEdge { return WithExactNumbers(list) }

// SetState sets State to Effective, or to "degraded" if the endpoint is up but has partial weight, a dead address, or a
// check that is down or unreliable.
//
// Deprecated: Use snapshot.HealthView, which also knows standbys, shares and frozen verdicts.
func (h *EndpointHealth) SetState() {
	impaired := func(c CheckHealth) bool {
		return c.Verdict.Status == Down || c.Circuit == halfOpen || c.Verdict.Failures.Impaired()
	}
	dead := func(a AddressStatus) bool { return a.Status == Down }

	h.State = h.Effective
	if h.Effective == Up.String() && (slices.ContainsFunc(h.Checks, impaired) || slices.ContainsFunc(h.AddressHealth, dead)) {
		h.State = "degraded"
	}
}

// Deprecated: Use snapshot.HealthView, which also knows standbys, shares and frozen verdicts.
func (h *EndpointHealth) Judge() { h.SetState() }

// Deprecated: Use [State.DecisiveVerdict].
func (s *State) Telling(pool *Pool, e *Endpoint, down map[string]bool) (v Verdict, ok bool) {
	return s.DecisiveVerdict(pool, e, down)
}

// Deprecated: Use [ProbeTimings].
type Phases = ProbeTimings

// Deprecated: Use [ResolutionView].
type Resolved = ResolutionView

// Deprecated: Use [Resolution.View].
func (r *Resolution) Show() *Resolved { return r.View() }

// Deprecated: Use [Resolution.Problem].
func (r *Resolution) Trouble() string { return r.Problem() }

// Deprecated: Use [MaxResolvedAddresses].
const MaxResolved = MaxResolvedAddresses

// Deprecated: Use [State.ExternalName].
func (s *State) Outside(host dnszone.Name) dnszone.Name { return s.ExternalName(host) }

// Deprecated: Use [State.ExternalNames].
func (s *State) OutsideNames() []dnszone.Name { return s.ExternalNames() }

// Deprecated: Use [State.FlatteningPools].
func (s *State) Flattening(yield func(name string, o *Object[Pool]) bool) { s.FlatteningPools(yield) }

// Deprecated: Use [State.EndpointHas].
func (s *State) Has(e *Endpoint, k AnswerKind) bool { return s.EndpointHas(e, k) }

// Deprecated: Use [State.VisibleRRsets].
func (s *State) Unhidden(svc *Service, z *dnszone.Zone, name dnszone.Name, sets []dnszone.RRset) []dnszone.RRset {
	return s.VisibleRRsets(svc, z, name, sets)
}

// Deprecated: Use [State.HiddenRRsets].
func (s *State) Hidden() (list []HiddenSet) { return s.HiddenRRsets() }

// Deprecated: Use [State.SupportedFeatureLevel].
func (s *State) Able() (level int, behind []string) { return s.SupportedFeatureLevel() }

// Deprecated: Use [State.AppendAudit].
func (s *State) Record(e auditlog.Entry) { s.AppendAudit(e) }

// Deprecated: Use [State.RulesGatedBy].
func (s *State) Gates(name string) (rules []string) { return s.RulesGatedBy(name) }

// Deprecated: Use [State.HasFence].
func (s *State) Fences(t *Steering) bool { return s.HasFence(t) }

// Deprecated: Use [State.UpdatedPrimary].
func (s *State) SettlePrimary(pool *Pool, now int64) (next Primary, ok bool) {
	return s.UpdatedPrimary(pool, now)
}

// Deprecated: Use [State.ObservesRoles].
func (s *State) SeesRoles(pool *Pool) bool { return s.ObservesRoles(pool) }

// Deprecated: Use [State.PoolsDueForUpdate].
func (s *State) Restless(now int64) (pools []string) { return s.PoolsDueForUpdate(now) }

// Deprecated: Use [State.WriterWarnings].
func (s *State) WritersStay(control string) (list []string) { return s.WriterWarnings(control) }

// Deprecated: Use [State.ObservableNames].
func (s *State) NamesOf(id string) (names []string) { return s.ObservableNames(id) }

// Deprecated: Use [Primary.AlarmDue].
func (p *Primary) Alarming(now int64) bool { return p.AlarmDue(now) }

// Deprecated: Use [Primary.DescribeClaims], and package assess for where writes go.
func (p *Primary) DescribeConflict() string {
	return p.DescribeClaims() + "; writes go to " + cmp.Or(p.Endpoint, "one of them")
}

// Deprecated: Use package assess, which takes where writes go from the answers.
func (p *Primary) DescribeVacancy() string {
	if p.Endpoint == "" {
		return "there is no primary; the last one is no longer in the pool"
	}
	return "there is no primary; writes still go to " + p.Endpoint
}

// Deprecated: Use [Primary.DescribeClaims].
func (p *Primary) Contest() string { return p.DescribeConflict() }

// Deprecated: Use package assess.
func (p *Primary) Vacancy() string { return p.DescribeVacancy() }

// Deprecated: Use [DepartureVerdict].
const LeftVerdict = DepartureVerdict

// Deprecated: Use [DepartureIsland].
const LeftIsland = DepartureIsland

// Deprecated: Use [DepartureConfiguration].
const LeftConfiguration = DepartureConfiguration

// Deprecated: Use [DepartureSteering].
const LeftSteering = DepartureSteering

// Deprecated: Use [DeparturePromotion].
const LeftPromotion = DeparturePromotion

// Deprecated: Use [DepartureRestart].
const LeftRestart = DepartureRestart

// Deprecated: Use [RemovedByRecovery].
const LeftBehind = RemovedByRecovery

// Deprecated: Use [MergeNodeWindows].
func JoinWindow(q WindowQuery, nodes []NodeWindow, now time.Time) Window {
	return MergeNodeWindows(q, nodes, now)
}

// Deprecated: Use [ResidualTraffic].
type Residual = ResidualTraffic

// Deprecated: Use [ObservationRetention].
const ObservationsKept = ObservationRetention

// Deprecated: Use [dnszone.DelegationWarnings].
const DelegationWrong = dnszone.DelegationWarnings

// Deprecated: Use [StepPracticed].
const StepWould = StepPracticed

// Deprecated: Use [StepApprover].
type DrillApproved = StepApprover

// Deprecated: Use [MaxDrillDuration].
const MaxDrill = MaxDrillDuration

// Deprecated: Use [Drill.Active].
func (r *Drill) Acts() bool { return r.Active() }

// Deprecated: Use [Drill.Ended].
func (r *Drill) Over() bool { return r.Ended() }

// Deprecated: Use [DrillPlan.MaxDuration].
func (p *DrillPlan) Lasts() units.Duration { return p.MaxDuration() }

// Deprecated: Use [DrillStep.MinDuration].
func (st *DrillStep) Takes() units.Duration { return st.MinDuration() }

// Deprecated: Use [Switchover.TimeoutOrDefault].
func (w *Switchover) Lasts() units.Duration { return w.TimeoutOrDefault() }

// Deprecated: Use [MaxClosedDrafts].
const MaxClosed = MaxClosedDrafts

// Deprecated: Use [MaxVerdictChanges].
const MaxChanges = MaxVerdictChanges

// Deprecated: Use [MaxReportSize].
const MaxReport = MaxReportSize

// Deprecated: Use [HistoryResolution].
const HistoryFinest = HistoryResolution

// Deprecated: Use [MinCachedTreeSize].
const LongTree = MinCachedTreeSize

// Deprecated: Use [CanonicalTarget].
func PlainTarget(id string) string { return CanonicalTarget(id) }

// Deprecated: Use [StagedWrite].
type Staged = StagedWrite

// Deprecated: Use [RolePermits].
func Permits(role, least string) bool { return RolePermits(role, least) }

// Deprecated: Use [FindObjectKind].
func KindOfObject(name string) (ObjectKind, bool) { return FindObjectKind(name) }

// Deprecated: Use [zonesign.ParseAddress].
func SigningAddress(text string) (netip.AddrPort, error) { return zonesign.ParseAddress(text) }

// Deprecated: Use [acmecert.Challenge].
type DomainProof = acmecert.Challenge

// Deprecated: Use [Pool.MonitorsOf].
func (o *Pool) SetOf(e *Endpoint) *monitor.Set { return o.MonitorsOf(e) }

// Deprecated: Use [Endpoint.IsCNAME].
func (e *Endpoint) Alias() bool { return e.IsCNAME() }

// Deprecated: Use [AnswerKind.IsAddress].
func (k AnswerKind) Family() bool { return k.IsAddress() }

// Deprecated: Use [Steering.ExpandedAt].
func (s *Steering) Under(named *Steering) *Steering { return s.ExpandedAt(named) }

// Deprecated: Use [SafetyRule.AppliesToActor].
func (r *SafetyRule) Binds(who string) bool { return r.AppliesToActor(who) }

// Deprecated: Use [SafetyRule.CoversService].
func (r *SafetyRule) Guards(s *Service) bool { return r.CoversService(s) }

// Deprecated: Use [SafetyRule.Requirements].
func (r *SafetyRule) Wants() []string { return r.Requirements() }

// Deprecated: Use [Session.ExpiresAt].
func (s Session) Ends(seen int64) int64 { return s.ExpiresAt(seen) }

// Deprecated: Use [Token.AllowsJoin].
func (t Token) Joins() bool { return t.AllowsJoin() }

// Deprecated: Use [acmecert.Challenge].
type ACMEChallenge = acmecert.Challenge

// Deprecated: Use [acmecert.Certificate].
type Certificate = acmecert.Certificate

// Deprecated: Use [auditlog.Edit].
type AuditEdit = auditlog.Edit

// Deprecated: Use [auditlog.Entry].
type AuditEntry = auditlog.Entry

// Deprecated: Use [auditlog.Head].
type AuditHead = auditlog.Head

// Deprecated: Use [auditlog.Key].
func AuditKey(seq uint64) string { return auditlog.Key(seq) }

// Deprecated: Use [auditlog.Line].
type AuditLine = auditlog.Line

// Deprecated: Use [auditlog.Record].
type AuditRecord = auditlog.Record

// Deprecated: Use [auditlog.Sum].
func AuditSum(object json.RawMessage) string { return auditlog.Sum(object) }

// Deprecated: Use [auditlog.ChainHash].
func ChainHash(before string, entry []byte) string { return auditlog.ChainHash(before, entry) }

// Deprecated: Use [auditlog.LocalBackup].
const LocalAuditBackup = auditlog.LocalBackup

// Deprecated: Use [auditlog.LocalBreakGlass].
const LocalAuditBreakGlass = auditlog.LocalBreakGlass

// Deprecated: Use [auditlog.LocalEntry].
type LocalAuditEntry = auditlog.LocalEntry

// Deprecated: Use [auditlog.LocalRefused].
const LocalAuditRefused = auditlog.LocalRefused

// Deprecated: Use [auditlog.MaxEntries].
const MaxAudit = auditlog.MaxEntries

// Deprecated: Use [auditlog.MaxEditsSize].
const MaxAuditEdits = auditlog.MaxEditsSize

// Deprecated: Use [auditlog.MaxRefusalSize].
const MaxAuditRefusal = auditlog.MaxRefusalSize

// Deprecated: Use [auditlog.MaxRefusals].
const MaxAuditRefused = auditlog.MaxRefusals

// Deprecated: Use [auditlog.MaxSize].
const MaxAuditSize = auditlog.MaxSize

// Deprecated: Use [dnszone.DelegatedServer].
type DelegatedServer = dnszone.DelegatedServer

// Deprecated: Use [dnszone.Delegation].
type Delegation = dnszone.Delegation

// Deprecated: Use [dnszone.DelegationOK].
const DelegationOK = dnszone.DelegationOK

// Deprecated: Use [dnszone.DelegationUnknown].
const DelegationUnknown = dnszone.DelegationUnknown

// Deprecated: Use [dnszone.DelegationWarnings].
const DelegationWarnings = dnszone.DelegationWarnings

// Deprecated: Use [dnszone.ParentServer].
type ParentServer = dnszone.ParentServer

// Deprecated: Use [feed.CheckLoad].
func CheckLoad(v float64) error { return feed.CheckLoad(v) }

// Deprecated: Use [feed.CheckLoadTarget].
func CheckLoadTarget(id string) error { return feed.CheckLoadTarget(id) }

// Deprecated: Use [feed.CheckRTT].
func CheckRTT(ms float64) error { return feed.CheckRTT(ms) }

// Deprecated: Use [feed.DefaultLatencyAge].
const DefaultLatencyAge = feed.DefaultLatencyAge

// Deprecated: Use [feed.DefaultLoadAge].
const DefaultLoadAge = feed.DefaultLoadAge

// Deprecated: Use [feed.Latency].
type Latency = feed.Latency

// Deprecated: Use [feed.LatencySubject].
type LatencySubject = feed.LatencySubject

// Deprecated: Use [feed.Load].
type Load = feed.Load

// Deprecated: Use [feed.MaxLatencies].
const MaxLatencies = feed.MaxLatencies

// Deprecated: Use [feed.MaxLatencyAge].
const MaxLatencyAge = feed.MaxLatencyAge

// Deprecated: Use [feed.MaxLatencyRegions].
const MaxLatencyRegions = feed.MaxLatencyRegions

// Deprecated: Use [feed.MaxLoad].
const MaxLoad = feed.MaxLoad

// Deprecated: Use [feed.MaxLoadAge].
const MaxLoadAge = feed.MaxLoadAge

// Deprecated: Use [feed.MaxLoads].
const MaxLoads = feed.MaxLoads

// Deprecated: Use [feed.MaxRTTMillis].
const MaxRTTMillis = feed.MaxRTTMillis

// Deprecated: Use [feed.MinMeasuredAge].
const MinMeasuredAge = feed.MinMeasuredAge

// Deprecated: Use [feed.ParseLatencySubject].
func ParseLatencySubject(text string) (LatencySubject, error) { return feed.ParseLatencySubject(text) }

// Deprecated: Use [feed.RTT].
type RTT = feed.RTT

// Deprecated: Use [location.Place].
type Place = location.Place

// Deprecated: Use [location.Override].
type PlaceOverride = location.Override

// Deprecated: Use [notification.AlertmanagerReceiver].
type AlertmanagerReceiver = notification.AlertmanagerReceiver

// Deprecated: Use [notification.CheckReceiverURL].
func CheckReceiverURL(text string) error { return notification.CheckReceiverURL(text) }

// Deprecated: Use [notification.Critical].
const Critical = notification.Critical

// Deprecated: Use [notification.Delivered].
const Delivered = notification.Delivered

// Deprecated: Use [notification.Delivery].
type Delivery = notification.Delivery

// Deprecated: Use [notification.Event].
type Event = notification.Event

// Deprecated: Use [notification.EventDNSSEC].
const EventDNSSEC = notification.EventDNSSEC

// Deprecated: Use [notification.Failed].
const Failed = notification.Failed

// Deprecated: Use [notification.Info].
const Info = notification.Info

// Deprecated: Use [notification.MaxIncidents].
const MaxIncidents = notification.MaxIncidents

// Deprecated: Use [notification.MaxReceivers].
const MaxReceivers = notification.MaxReceivers

// Deprecated: Use [notification.Notice].
type Notice = notification.Notice

// Deprecated: Use [notification.NoticeEvents].
var NoticeEvents = notification.NoticeEvents

// Deprecated: Use [notification.Notifications].
type Notifications = notification.Notifications

// Deprecated: Use [notification.PagerDutyReceiver].
type PagerDutyReceiver = notification.PagerDutyReceiver

// Deprecated: Use [notification.PagerDutyURL].
const PagerDutyURL = notification.PagerDutyURL

// Deprecated: Use [notification.Receiver].
type Receiver = notification.Receiver

// Deprecated: Use [notification.ReceiverStatus].
type ReceiverStatus = notification.ReceiverStatus

// Deprecated: Use [notification.Retrying].
const Retrying = notification.Retrying

// Deprecated: Use [notification.Route].
type Route = notification.Route

// Deprecated: Use [notification.Severities].
var Severities = notification.Severities

// Deprecated: Use [notification.SlackReceiver].
type SlackReceiver = notification.SlackReceiver

// Deprecated: Use [notification.Warning].
const Warning = notification.Warning

// Deprecated: Use [notification.WebhookCall].
type WebhookCall = notification.WebhookCall

// Deprecated: Use [notification.WebhookReceiver].
type WebhookReceiver = notification.WebhookReceiver

// Deprecated: Use [schedule.Drill].
type DrillSchedule = schedule.Drill

// Deprecated: Use [schedule.MaxWindows].
const MaxWindows = schedule.MaxWindows

// Deprecated: Use [schedule.Window].
type TimeWindow = schedule.Window

// Deprecated: Use [schedule.ValidateWindows].
func ValidateWindows(p *apierr.Problems, at string, list []TimeWindow) {
	schedule.ValidateWindows(p, at, list)
}

// Deprecated: Use [schedule.Weekdays].
var Weekdays = schedule.Weekdays

// Deprecated: Use [tsigkey.DefaultAlgorithm].
const DefaultTSIGAlgorithm = tsigkey.DefaultAlgorithm

// Deprecated: Use [tsigkey.DefaultUpdateRate].
const DefaultUpdateRate = tsigkey.DefaultUpdateRate

// Deprecated: Use [tsigkey.GrantACME].
const GrantACME = tsigkey.GrantACME

// Deprecated: Use [tsigkey.GrantBelow].
const GrantBelow = tsigkey.GrantBelow

// Deprecated: Use [tsigkey.GrantMatch].
type GrantMatch = tsigkey.GrantMatch

// Deprecated: Use [tsigkey.GrantName].
const GrantName = tsigkey.GrantName

// Deprecated: Use [tsigkey.GrantSubtree].
const GrantSubtree = tsigkey.GrantSubtree

// Deprecated: Use [tsigkey.MaxGrants].
const MaxGrants = tsigkey.MaxGrants

// Deprecated: Use [tsigkey.MaxKeys].
const MaxTSIGKeys = tsigkey.MaxKeys

// Deprecated: Use [tsigkey.MaxUpdateRate].
const MaxUpdateRate = tsigkey.MaxUpdateRate

// Deprecated: Use [tsigkey.Algorithms].
var TSIGAlgorithms = tsigkey.Algorithms

// Deprecated: Use [tsigkey.Key].
type TSIGKey = tsigkey.Key

// Deprecated: Use [tsigkey.Grant].
type UpdateGrant = tsigkey.Grant

// Deprecated: Use [zonesign.Algorithm].
type Algorithm = zonesign.Algorithm

// Deprecated: Use [zonesign.DefaultValidity].
const DefaultValidity = zonesign.DefaultValidity

// Deprecated: Use [zonesign.DelegationView].
type DelegationView = zonesign.DelegationView

// Deprecated: Use [zonesign.Denial].
type Denial = zonesign.Denial

// Deprecated: Use [zonesign.DenialCompact].
const DenialCompact = zonesign.DenialCompact

// Deprecated: Use [zonesign.DenialNSEC].
const DenialNSEC = zonesign.DenialNSEC

// Deprecated: Use [zonesign.DenialNSEC3].
const DenialNSEC3 = zonesign.DenialNSEC3

// Deprecated: Use [zonesign.ForeignRecord].
type ForeignRecord = zonesign.ForeignRecord

// Deprecated: Use [zonesign.KeyCombined].
const KeyCombined = zonesign.KeyCombined

// Deprecated: Use [zonesign.KeyKSK].
const KeyKSK = zonesign.KeyKSK

// Deprecated: Use [zonesign.KeyRole].
type KeyRole = zonesign.KeyRole

// Deprecated: Use [zonesign.KeyZSK].
const KeyZSK = zonesign.KeyZSK

// Deprecated: Use [zonesign.KeysCombined].
const KeysCombined = zonesign.KeysCombined

// Deprecated: Use [zonesign.KeysSplit].
const KeysSplit = zonesign.KeysSplit

// Deprecated: Use [zonesign.MaxParentServers].
const MaxParentServers = zonesign.MaxParentServers

// Deprecated: Use [zonesign.ParentAnswer].
type ParentAnswer = zonesign.ParentAnswer

// Deprecated: Use [zonesign.ParentSettings].
type ParentSettings = zonesign.ParentSettings

// Deprecated: Use [zonesign.ParentView].
type ParentView = zonesign.ParentView

// Deprecated: Use [zonesign.ParseAddress].
func ParseSigningAddress(text string) (netip.AddrPort, error) { return zonesign.ParseAddress(text) }

// Deprecated: Use [zonesign.ServerCheck].
type ServerCheck = zonesign.ServerCheck

// Deprecated: Use [zonesign.Signing].
type Signing = zonesign.Signing

// Deprecated: Use [zonesign.Policy].
type SigningPolicy = zonesign.Policy

// Deprecated: Use [zonesign.Step].
type SigningStep = zonesign.Step

// Deprecated: Use [zonesign.Wait].
type SigningWait = zonesign.Wait

// Deprecated: Use [zonesign.Key].
type ZoneKey = zonesign.Key

// AddWarning is like [Alarms.RaiseWarning] with the code "other".
//
// Deprecated: Use [Alarms.RaiseWarning].
func (a *Alarms) AddWarning(format string, args ...any) { a.RaiseWarning(otherAlarm, format, args...) }

// AddCritical is like [Alarms.RaiseCritical] with the code "other".
//
// Deprecated: Use [Alarms.RaiseCritical].
func (a *Alarms) AddCritical(format string, args ...any) {
	a.RaiseCritical(otherAlarm, format, args...)
}

// Deprecated: Use [CheckScopesAt].
func CheckScopes(role string, scopes Scopes) error {
	return CheckScopesAt(feature.Latest, role, scopes)
}
