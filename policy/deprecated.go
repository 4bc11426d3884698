package policy

import (
	"io"
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/cowtree"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/querystats"
	"github.com/meridian-gtm/meridian/policy/secrets"
	"github.com/meridian-gtm/meridian/policy/textfile"
	"github.com/meridian-gtm/meridian/policy/units"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [apierr.MaxProblems].
const MaxProblems = apierr.MaxProblems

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

// Deprecated: Use [apierr.New].
func NewError(kind apierr.Kind, t message.Text, problems ...apierr.Problem) *apierr.Error {
	return apierr.New(kind, t, problems...)
}

// Deprecated: Use [apierr.SyntaxProblems].
func SyntaxProblems(err error) apierr.Problems { return apierr.SyntaxProblems(err) }

// Deprecated: Use [apierr.WithoutSyntax].
func WithoutSyntax(err error) error { return apierr.WithoutSyntax(err) }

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

// Deprecated: Use [feature.Codes].
const FeatureCodes = feature.Codes

// Deprecated: Use [feature.Grants].
const FeatureGrants = feature.Grants

// Deprecated: Use [feature.Failover].
const FeatureFailover = feature.Failover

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

// Deprecated: Use [monitor.Sharing].
type Sharing = monitor.Sharing

// Deprecated: Use [monitor.TLSCompat].
type TLSCompat = monitor.TLSCompat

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

// Deprecated: Use [Alarms].
type Amiss = Alarms

// Deprecated: Use [ZoneVersion].
type Edition = ZoneVersion

// Deprecated: Use [ExactNumbers].
type Exact = ExactNumbers

// Deprecated: Use [VerdictChange].
type Edge = VerdictChange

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

// Deprecated: Use [secrets.Binding].
type SecretBinding = secrets.Binding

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
