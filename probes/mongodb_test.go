package probes

import (
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/meridian-gtm/meridian/policy"
)

// mongoMock returns a handler that answers one command, hello or isMaster, with document, and rejects all others.
func mongoMock(command string, document bson.D) func(net.Conn) {
	return func(c net.Conn) {
		defer waitClosed(c)
		for {
			head := make([]byte, 21)
			if _, err := io.ReadFull(c, head); err != nil {
				return
			}
			body := make([]byte, binary.LittleEndian.Uint32(head)-21)
			_, _ = io.ReadFull(c, body)
			var asked bson.D
			answer := bson.D{{Key: "ok", Value: 0.0}, {Key: "errmsg", Value: "no such command: 'hello'"}, {Key: "code", Value: 59}}
			if err := bson.Unmarshal(body, &asked); err == nil && len(asked) == 2 && asked[0].Key == command && asked[1].Value == "admin" {
				answer = append(document, bson.E{Key: "ok", Value: 1.0})
			}
			b, _ := bson.Marshal(answer)
			binary.LittleEndian.PutUint32(head, uint32(21+len(b)))
			copy(head[8:12], head[4:8]) // the ID of the request
			_, _ = c.Write(append(head, b...))
		}
	}
}

func TestMongoDBMock(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	election, _ := bson.ObjectIDFromHex("7fffffff0000000000000007")
	wrote := func(ago time.Duration) bson.E {
		return bson.E{Key: "lastWrite", Value: bson.D{
			{Key: "opTime", Value: bson.D{{Key: "ts", Value: bson.Timestamp{T: 1777636800, I: 1}}, {Key: "t", Value: int64(7)}}}, {Key: "lastWriteDate", Value: now.Add(-ago)}}}
	}
	set, clock := bson.E{Key: "setName", Value: "orders"}, bson.E{Key: "localTime", Value: now}
	cluster := clusterID("mongodb orders")
	replica := func(ago time.Duration) bson.D {
		return bson.D{set, {Key: "isWritablePrimary", Value: false}, {Key: "secondary", Value: true}, wrote(ago), clock}
	}
	for name, c := range map[string]struct {
		command string
		says    bson.D
		check   policy.MongoDBCheck
		want    policy.Standing
		lag     time.Duration
		fails   string
	}{
		"primary": {"hello", bson.D{set, {Key: "isWritablePrimary", Value: true}, {Key: "secondary", Value: false}, {Key: "electionId", Value: election}, wrote(0), clock},
			policy.MongoDBCheck{Role: "primary"}, policy.Standing{Role: policy.RolePrimary, Term: 7, Cluster: cluster}, 0, ""},
		"secondary": {"hello", replica(4 * time.Second), policy.MongoDBCheck{MaxLag: policy.Duration(20 * time.Second)},
			policy.Standing{Role: policy.RoleReplica, Term: 7, Cluster: cluster}, 4 * time.Second, ""},
		"secondary that lags": {"hello", replica(time.Minute), policy.MongoDBCheck{MaxLag: policy.Duration(20 * time.Second)},
			policy.Standing{Role: policy.RoleReplica, Lagging: true, Term: 7, Cluster: cluster}, time.Minute, ""},
		"router": {"hello", bson.D{{Key: "isWritablePrimary", Value: true}, {Key: "msg", Value: "isdbgrid"}, clock}, policy.MongoDBCheck{}, policy.Standing{Router: true}, 0, ""},
		"hidden": {"hello", append(replica(0), bson.E{Key: "hidden", Value: true}), policy.MongoDBCheck{}, policy.Standing{}, 0,
			"is a hidden member, which serves no clients; remove it from the pool"},
		"before hello":       {"isMaster", bson.D{{Key: "ismaster", Value: true}, clock}, policy.MongoDBCheck{}, policy.Standing{Role: policy.RolePrimary}, 0, ""},
		"not what is wanted": {"hello", replica(0), policy.MongoDBCheck{Role: "primary"}, policy.Standing{}, 0, "is a replica, expected the primary"},
		"arbiter":            {"hello", bson.D{set, {Key: "arbiterOnly", Value: true}}, policy.MongoDBCheck{}, policy.Standing{}, 0, "is an arbiter, which has no data"},
		"recovering": {"hello", bson.D{set, {Key: "secondary", Value: false}}, policy.MongoDBCheck{}, policy.Standing{}, 0,
			"is neither primary nor secondary: it is starting or recovering, or has no replica set yet"},
		"another command": {"ping", bson.D{}, policy.MongoDBCheck{}, policy.Standing{}, 0, "the server refused to report its role"},
	} {
		t.Run(name, func(t *testing.T) {
			c.check.TLS = policy.TLSDisable
			s := probeOnce(t, newTarget(t, serveTCP(t, mongoMock(c.command, c.says)), policy.Monitor{MongoDB: &c.check}))
			if c.fails != "" {
				wantError(t, s, c.fails)
				return
			}
			if wantReplication(t, s, c.want); s.Lag != policy.Duration(c.lag) {
				t.Errorf("lag %v, want %v", s.Lag, c.lag)
			}
		})
	}
	stranger := newTarget(t, serveTCP(t, func(c net.Conn) { _, _ = io.WriteString(c, "SSH-2.0-hunter2, and more\r\n"); waitClosed(c) }),
		policy.Monitor{MongoDB: &policy.MongoDBCheck{TLS: policy.TLSDisable}})
	wantError(t, probeOnce(t, stranger), notMongoDBText)
}
