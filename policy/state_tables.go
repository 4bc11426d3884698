package policy

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy/acmecert"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/cowtree"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feed"
	"github.com/meridian-gtm/meridian/policy/internal/statehash"
	"github.com/meridian-gtm/meridian/policy/secrets"
	"github.com/meridian-gtm/meridian/policy/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zonesign"
)

// Table gives untyped access to one of State's trees, for encoding and decoding a state.
type Table interface {
	// Tag returns the byte that marks the table's entries in an encoded state.
	Tag() byte
	// Each calls entry for every entry, in key order.
	Each(s *State, entry func(key string, value any))
	// Read decodes an entry from JSON and stores it.
	Read(s *State, key string, value []byte) error

	initTree(s *State)
	copy(from, to *State)
	sum(s *State) uint64
}

// Tables lists every table of State except the zones, whose records are not encoded as JSON.
var Tables = func() (list []Table) {
	for _, k := range ObjectKinds {
		list = append(list, k.table())
	}

	return append(list,
		table[uint32]{'i', 1, func(s *State) **cowtree.Tree[uint32] { return &s.IDs }},
		table[Control]{'c', 8, func(s *State) **cowtree.Tree[Control] { return &s.Controls }},
		table[Verdict]{'v', 9, func(s *State) **cowtree.Tree[Verdict] { return &s.Verdicts }},
		table[Member]{'n', 10, func(s *State) **cowtree.Tree[Member] { return &s.Members }},
		table[Token]{'t', 11, func(s *State) **cowtree.Tree[Token] { return &s.Tokens }},
		table[secrets.Secret]{'k', 12, func(s *State) **cowtree.Tree[secrets.Secret] { return &s.Secrets }},
		table[StagedWrite]{'g', 13, func(s *State) **cowtree.Tree[StagedWrite] { return &s.Staged }},
		table[Outcome]{'q', 14, func(s *State) **cowtree.Tree[Outcome] { return &s.Requests }},
		table[string]{'l', 15, func(s *State) **cowtree.Tree[string] { return &s.RequestLog }},
		table[int64]{'x', 16, func(s *State) **cowtree.Tree[int64] { return &s.Removed }},
		table[feed.Latency]{'y', 17, func(s *State) **cowtree.Tree[feed.Latency] { return &s.Latencies }},
		table[feed.Load]{'o', 18, func(s *State) **cowtree.Tree[feed.Load] { return &s.Loads }},
		table[Shedding]{'8', 58, func(s *State) **cowtree.Tree[Shedding] { return &s.Sheds }},
		table[Signal]{'S', 22, func(s *State) **cowtree.Tree[Signal] { return &s.Signals }},
		table[User]{'u', 23, func(s *State) **cowtree.Tree[User] { return &s.Users }},
		table[Session]{'e', 24, func(s *State) **cowtree.Tree[Session] { return &s.Sessions }},
		table[auditlog.Record]{'A', 25, func(s *State) **cowtree.Tree[auditlog.Record] { return &s.Audit }},
		table[uint64]{'N', 27, func(s *State) **cowtree.Tree[uint64] { return &s.Notified }},
		table[Draft]{'d', 29, func(s *State) **cowtree.Tree[Draft] { return &s.Drafts }},
		table[Switch]{'h', 30, func(s *State) **cowtree.Tree[Switch] { return &s.Switches }},
		table[int64]{'b', 31, func(s *State) **cowtree.Tree[int64] { return &s.Paces }},
		table[Drill]{'G', 33, func(s *State) **cowtree.Tree[Drill] { return &s.Drills }},
		table[int64]{'L', 34, func(s *State) **cowtree.Tree[int64] { return &s.Schedules }},
		table[EvacuationReport]{'O', 35, func(s *State) **cowtree.Tree[EvacuationReport] { return &s.Reports }},
		table[[]string]{'I', 36, func(s *State) **cowtree.Tree[[]string] { return &s.Incidents }},
		table[Primary]{'Y', 37, func(s *State) **cowtree.Tree[Primary] { return &s.Primaries }},
		table[Resolution]{'W', 38, func(s *State) **cowtree.Tree[Resolution] { return &s.Resolutions }},
		table[Handover]{'X', 39, func(s *State) **cowtree.Tree[Handover] { return &s.Handovers }},
		table[zonesign.Signing]{'1', 45, func(s *State) **cowtree.Tree[zonesign.Signing] { return &s.Takeovers }},
		table[int64]{'7', 55, func(s *State) **cowtree.Tree[int64] { return &s.Lingering }},
		table[zonesign.Signing]{'K', 40, func(s *State) **cowtree.Tree[zonesign.Signing] { return &s.Signings }},
		table[tsigkey.Key]{'J', 41, func(s *State) **cowtree.Tree[tsigkey.Key] { return &s.TSIGKeys }},
		table[acmecert.Certificate]{'j', 52, func(s *State) **cowtree.Tree[acmecert.Certificate] { return &s.Certificates }},
		table[UpdateAnswer]{'z', 53, func(s *State) **cowtree.Tree[UpdateAnswer] { return &s.Updates }},
		table[ZoneVersion]{'U', 42, func(s *State) **cowtree.Tree[ZoneVersion] { return &s.Editions }},
		table[TransferRRsets]{'4', 50, func(s *State) **cowtree.Tree[TransferRRsets] { return &s.Flats }},
		table[SecondaryZoneState]{'F', 43, func(s *State) **cowtree.Tree[SecondaryZoneState] { return &s.Fetched }},
		table[PendingTransfer]{'2', 47, func(s *State) **cowtree.Tree[PendingTransfer] { return &s.Arrivals }},
		table[dnszone.Name]{'3', 48, func(s *State) **cowtree.Tree[dnszone.Name] { return &s.Released }},
		table[ClientWeights]{'9', 59, func(s *State) **cowtree.Tree[ClientWeights] { return &s.Weights }},
		table[feed.Source]{'5', 62, func(s *State) **cowtree.Tree[feed.Source] { return &s.Sources }},
		table[feed.Retraction]{'6', 63, func(s *State) **cowtree.Tree[feed.Retraction] { return &s.Retractions }},
		table[NameLoss]{'0', 64, func(s *State) **cowtree.Tree[NameLoss] { return &s.NameLosses }},
		table[int64]{'^', 65, func(s *State) **cowtree.Tree[int64] { return &s.Undrains }},
		table[FormerAddress]{'@', 66, func(s *State) **cowtree.Tree[FormerAddress] { return &s.FormerAddresses }},
		table[Stop]{'_', 71, func(s *State) **cowtree.Tree[Stop] { return &s.Stops }},
		table[string]{'+', 67, func(s *State) **cowtree.Tree[string] { return &s.Registrants }},
		table[EmptiedDrain]{'-', 68, func(s *State) **cowtree.Tree[EmptiedDrain] { return &s.EmptiedDrains }},
		table[auditlog.Record]{'=', 69, func(s *State) **cowtree.Tree[auditlog.Record] { return &s.AuditKept }},
		table[string]{'!', 70, func(s *State) **cowtree.Tree[string] { return &s.FailingReceivers }},
		table[EntryPoint]{'>', 75, func(s *State) **cowtree.Tree[EntryPoint] { return &s.EntryPoints }},
		table[bool]{'<', 76, func(s *State) **cowtree.Tree[bool] { return &s.Unpruned }},
		table[FormerToken]{'$', 77, func(s *State) **cowtree.Tree[FormerToken] { return &s.FormerTokens }},
		table[Registration]{'~', 78, func(s *State) **cowtree.Tree[Registration] { return &s.Registrations }},
	)
}()

// zonesNumber is the number of the zones' table in the state hash.
const zonesNumber = 2

// originalTables is the number of tables in the first version of State.
const originalTables = 16

// table implements Table. The tag marks its entries in an encoded state, and the number salts its part of the state
// hash. Neither may ever be reused for another table. A new table takes the next number.
type table[V any] struct {
	tag    byte
	number uint64
	tree   func(*State) **cowtree.Tree[V]
}

// Tag returns the byte that marks the table's entries in an encoded state.
func (t table[V]) Tag() byte { return t.tag }

// Each calls entry for each key and value of the table in s.
func (t table[V]) Each(s *State, entry func(key string, value any)) {
	for key, v := range (*t.tree(s)).All {
		entry(key, v)
	}
}

// Read decodes a JSON value and stores it under key in the table in s.
func (t table[V]) Read(s *State, key string, value []byte) error {
	var v V
	if err := json.Unmarshal(value, &v); err != nil {
		return err
	}
	(*t.tree(s)).Set(key, v)
	return nil
}

// initTree creates the table's tree in s, unless it exists.
func (t table[V]) initTree(s *State) {
	if *t.tree(s) == nil { // NewState has already created the trees with custom hash functions
		*t.tree(s) = newJSONTree[V]()
	}
}

// copy gives to a copy of from's tree for this table.
func (t table[V]) copy(from, to *State) { *t.tree(to) = (*t.tree(from)).Copy() }

// sum returns the table's contribution to the state hash.
func (t table[V]) sum(s *State) uint64 { return tableSum(t.number, *t.tree(s)) }

// tableSum returns a table's contribution to the state hash. A table that was added with a later feature level
// contributes nothing while it is empty, so that older nodes, which lack it, compute the same hash.
func tableSum(number uint64, tree interface {
	Len() int
	Sum() uint64
}) uint64 {
	if number > originalTables && tree.Len() == 0 {
		return 0
	}
	return statehash.Mix(tree.Sum() + number*0x9e3779b97f4a7c15)
}
