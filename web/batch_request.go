package web

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// changesRequest is the body of POST /changes: an api.Changes decoded into policy types.
type changesRequest struct {
	Reason  string       `json:"reason"`
	Changes []changeItem `json:"changes"`
}

// changeItem is one change of a batch. Exactly one field besides IfMatch must be set.
type changeItem struct {
	IfMatch        *uint64          `json:"ifMatch"`
	EditZone       *api.ZoneEdit    `json:"editZone"`
	PutZone        *api.ZonePut     `json:"putZone"`
	DeleteZone     *api.ZoneRef     `json:"deleteZone"`
	Config         *configPut       `json:"config"`
	PutObject      *objectPut       `json:"putObject"`
	DeleteObject   *api.ObjectRef   `json:"deleteObject"`
	PutEndpoint    *endpointPut     `json:"putEndpoint"`
	DeleteEndpoint *api.EndpointRef `json:"deleteEndpoint"`
	PutControl     *controlRequest  `json:"putControl"`
	DeleteControl  *api.ControlRef  `json:"deleteControl"`
}

// configPut is a batch item that replaces or merges into the configuration.
type configPut struct {
	Document       policy.Config `json:"document"`
	Merge          bool          `json:"merge"`
	Force          bool          `json:"force"`
	ReplaceRecords bool          `json:"replaceRecords"`
	KeepRecords    bool          `json:"keepRecords"`
}

// objectPut is a batch item that puts one object, keyed by the name of its kind. It decodes an api.ObjectPut into
// policy types.
type objectPut struct {
	force   bool
	records change.RecordOptions
	kinds   []policy.ObjectKind
	objects []any
}

// Keys returns the keys that the decoder accepts: the names of all object kinds, and the options.
func (o *objectPut) Keys() (keys []string) {
	for _, k := range policy.ObjectKinds {
		keys = append(keys, k.Name)
	}
	return append(keys, "force", "replaceRecords", "keepRecords")
}

// Under returns the value into which the decoder stores the given key.
func (o *objectPut) Under(key string) any {
	switch key {
	case "force":
		return &o.force
	case "replaceRecords":
		return &o.records.ReplaceRecords
	case "keepRecords":
		return &o.records.KeepRecords
	}

	kind, _ := policy.FindObjectKind(key)
	o.kinds, o.objects = append(o.kinds, kind), append(o.objects, kind.New())
	return o.objects[len(o.objects)-1]
}

// config returns a configuration that holds only the decoded objects.
func (o *objectPut) config() (c policy.Config) {
	for i, k := range o.kinds {
		k.Add(&c, o.objects[i])
	}
	return c
}
