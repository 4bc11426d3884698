package web

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// objectRoutes handles the list, GET, PUT and DELETE routes of one kind of configuration object.
type objectRoutes struct {
	s    *server
	kind policy.ObjectKind
}

// registerObjectRoutes adds the routes of every kind of object. All kinds share the same handlers, so the generated
// interface omits them.
func (s *server) registerObjectRoutes(e *gin.Engine) {
	for _, kind := range policy.ObjectKinds {
		o := objectRoutes{s, kind}
		list := basePath + "/" + kind.Path
		if kind.Name != "notification" { // ListNotifications serves this list, with delivery status
			e.GET(list, o.list)
		}

		e.GET(list+"/:name", o.get)
		e.PUT(list+"/:name", o.put)
		if deletable(kind) {
			e.DELETE(list+"/:name", o.delete)
		}
	}
}

// deletable reports whether objects of a kind have a DELETE route. Review rules do not, because removing one needs an
// approved draft.
func deletable(k policy.ObjectKind) bool { return k.Name != "reviewRule" }

// list responds with all objects of the kind.
func (o objectRoutes) list(c *gin.Context) {
	state := o.s.cfg.Node.State()
	plans := o.kind.ID == "drill-plan" // their list depends on more than the configuration
	if !plans && configUnchanged(c, state) {
		return
	}

	items := make([]any, 0, o.kind.Len(state))
	for name := range o.kind.Keys(state) {
		v, _, _ := o.kind.Get(state, name)
		items = append(items, v)
	}

	setVersionHeaders(c, state, state.ConfigRevision)
	o.s.writeJSON(c, http.StatusOK, objectList{Items: items, SchedulesPaused: plans && state.Cluster.SchedulesPaused})
}

// objectList is the response that lists the objects of one kind.
type objectList struct {
	Items           []any `json:"items"`
	SchedulesPaused bool  `json:"schedulesPaused,omitempty"` // only for drill plans
}

// get responds with the object that the path names.
func (o objectRoutes) get(c *gin.Context) {
	state := o.s.cfg.Node.State()
	v, rev, ok := o.kind.Get(state, o.kind.Plain(c.Param("name")))
	if !ok {
		o.s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no %s %q", o.kind.Text, c.Param("name")))
		return
	}
	o.respond(c, state, rev, v)
}

// respond writes v as JSON in the configuration document's format, with rev as its ETag.
func (o objectRoutes) respond(c *gin.Context, state *policy.State, rev uint64, v any) {
	text, err := document.EncodeValue(v, document.JSON)
	if err != nil {
		o.s.writeError(c, err)
		return
	}
	setVersionHeaders(c, state, rev)
	c.Data(http.StatusOK, mediaJSON, text)
}

// put creates or replaces an object. The name in the body must match the path.
func (o objectRoutes) put(c *gin.Context) {
	on, err := readObjectParams(c)
	if err != nil {
		o.s.writeError(c, err)
		return
	}

	name, v := o.kind.Plain(c.Param("name")), o.kind.New()
	data, err := readJSON(c, maxObjectBody, v)
	var doc policy.Config
	if err == nil {
		if got := o.kind.NameOf(v); got != name {
			err = &apierr.Error{Kind: apierr.Invalid, Message: "the name in the body does not match the path", Problems: []apierr.Problem{
				{Pointer: "/name", Message: fmt.Sprintf("the path names %s %q, but the body names %q; to rename an object, create a new one and delete the old one", o.kind.Text, name, got)}}}
		}
		o.kind.Add(&doc, v)
	}

	if err == nil {
		err = o.trimPointers(document.CheckObjects(&doc))
	}
	if err == nil {
		err = o.trimPointers(document.CheckNewRecords(&doc, o.s.cfg.Node.State()))
	}
	if err == nil {
		err = checkExpansion(o.s.cfg.Node.State(), &doc)
	}
	if err == nil {
		err = o.trimPointers(precheckMerge(&doc, o.s.cfg.Node.State().Config))
	}

	if ifMatch, bad := putCondition(on.ifMatch, on.ifNoneMatch); bad != nil {
		err = bad
	} else {
		on.ifMatch = ifMatch
	}

	var ch change.Change
	if err == nil {
		ch, err = o.s.newChange(c, on.ifMatch, on.key, sha256Sum(data))
	}
	if err != nil {
		o.s.writeError(c, document.Locate(data, "", err))
		return
	}

	status := http.StatusOK
	if _, _, found := o.kind.Get(o.s.cfg.Node.State(), name); !found {
		status = http.StatusCreated
	}

	ch.Body = change.PutObject{Config: doc, Force: on.force, RecordOptions: on.records}
	out, err := o.s.propose(c, ch)
	if err != nil {
		o.s.writeError(c, document.Locate(data, "", err))
		return
	}

	r := o.s.awaitPublication(c, out)
	r.Warnings = append(r.Warnings, document.Warnings(data)...)
	r.Warnings = append(r.Warnings, staticTransferWarnings(o.s.cfg.Node.State(), &doc)...)
	if snap, err := o.s.cfg.Node.Snapshot(); err == nil && o.kind.ID == "service" { // no other object's warnings can have changed
		r.Warnings = append(r.Warnings, withoutRepeats(c, snap.ServiceWarnings(name))...)
	} else if err == nil && o.kind.ID == "pool" {
		r.Warnings = append(r.Warnings, withoutRepeats(c, snap.PoolWarnings(name))...)
	} else if !slices.Contains([]string{"secondary-zone", "zone-transfer", "signing-policy"}, o.kind.ID) { // these change no steering
		r.Warnings = append(r.Warnings, o.s.snapshotWarnings(c)...)
	}
	o.s.writeJSON(c, status, r)
}

// putCondition returns the If-Match value that stands for both conditional headers of a PUT.
func putCondition(ifMatch, ifNoneMatch string) (string, error) {
	switch {
	case ifNoneMatch == "":
		return ifMatch, nil
	case ifNoneMatch != "*":
		return "", apierr.Errorf(badRequest, "If-None-Match must be * (create only), not %s", ifNoneMatch)
	case ifMatch != "":
		return "", apierr.Errorf(badRequest, "use If-Match or If-None-Match, not both")
	}
	return "0", nil
}

// trimPointers rewrites pointers into a one-object document as pointers into that object.
func (o objectRoutes) trimPointers(err error) error {
	if refusal, ok := errors.AsType[*apierr.Error](err); ok {
		for i := range refusal.Problems {
			refusal.Problems[i].Pointer = strings.TrimPrefix(refusal.Problems[i].Pointer, "/"+o.kind.List+"/0")
		}
	}
	return err
}

// delete deletes the object that the path names.
func (o objectRoutes) delete(c *gin.Context) {
	on, err := readObjectParams(c)
	var ch change.Change
	if err == nil {
		ch, err = o.s.newChange(c, on.ifMatch, on.key, nil)
	}
	if err != nil {
		o.s.writeError(c, err)
		return
	}

	ch.Body = change.DeleteObject{Object: o.kind.Name + "/" + o.kind.Plain(c.Param("name")), Force: on.force, RecordOptions: on.records}
	o.s.proposeAndRespond(c, http.StatusOK, ch)
}

// objectParams are the parameters of a PUT or DELETE of an object.
type objectParams struct {
	ifMatch, ifNoneMatch, key string
	force                     bool
	records                   change.RecordOptions
}

// readObjectParams reads the conditional headers, idempotency key and query flags of a request for one object.
func readObjectParams(c *gin.Context) (on objectParams, err error) {
	if on.ifMatch, err = singleHeader(c, "If-Match"); err != nil {
		return on, err
	}
	if on.ifNoneMatch, err = singleHeader(c, "If-None-Match"); err != nil {
		return on, err
	}
	if on.key, err = singleHeader(c, "Idempotency-Key"); err != nil {
		return on, err
	}

	for _, flag := range []struct {
		name  string
		value *bool
	}{{"force", &on.force}, {"replaceRecords", &on.records.ReplaceRecords}, {"keepRecords", &on.records.KeepRecords}} {
		if text, ok := c.GetQuery(flag.name); ok {
			if *flag.value, err = strconv.ParseBool(text); err != nil {
				return on, apierr.Errorf(badRequest, `the parameter "%s" must be true or false, not %q`, flag.name, text)
			}
		}
	}

	return on, nil
}

// singleHeader returns the value of a header that may appear only once. Its error has the same wording as that of the
// generated routes.
func singleHeader(c *gin.Context, name string) (string, error) {
	if n := len(c.Request.Header.Values(name)); n > 1 {
		return "", apierr.Errorf(badRequest, "Expected one value for %s, got %d", name, n)
	}
	return c.GetHeader(name), nil
}
