package probes

import (
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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

	set := bson.E{Key: "setName", Value: "orders"}
	clock := bson.E{Key: "localTime", Value: now}
	cluster := clusterID("mongodb orders")
	replica := func(ago time.Duration) bson.D {
		return bson.D{set, {Key: "isWritablePrimary", Value: false}, {Key: "secondary", Value: true}, wrote(ago), clock}
	}
	for name, c := range map[string]struct {
		command string
		says    bson.D
		check   monitor.MongoDBCheck
		want    policy.ReplicationStatus
		lag     time.Duration
		fails   string
	}{
		"primary": {"hello", bson.D{set, {Key: "isWritablePrimary", Value: true}, {Key: "secondary", Value: false}, {Key: "electionId", Value: election}, wrote(0), clock},
			monitor.MongoDBCheck{Role: "primary"}, policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 7, Cluster: cluster}, 0, ""},
		"secondary": {"hello", replica(4 * time.Second), monitor.MongoDBCheck{MaxLag: units.Duration(20 * time.Second)},
			policy.ReplicationStatus{Role: monitor.RoleReplica, Term: 7, Cluster: cluster}, 4 * time.Second, ""},
		"secondary that lags": {"hello", replica(time.Minute), monitor.MongoDBCheck{MaxLag: units.Duration(20 * time.Second)},
			policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Term: 7, Cluster: cluster}, time.Minute, ""},
		"router": {"hello", bson.D{{Key: "isWritablePrimary", Value: true}, {Key: "msg", Value: "isdbgrid"}, clock}, monitor.MongoDBCheck{}, policy.ReplicationStatus{Router: true}, 0, ""},
		"hidden": {"hello", append(replica(0), bson.E{Key: "hidden", Value: true}), monitor.MongoDBCheck{}, policy.ReplicationStatus{}, 0,
			"is a hidden member, which serves no clients; remove it from the pool"},
		"before hello":       {"isMaster", bson.D{{Key: "ismaster", Value: true}, clock}, monitor.MongoDBCheck{}, policy.ReplicationStatus{Role: monitor.RolePrimary}, 0, ""},
		"not what is wanted": {"hello", replica(0), monitor.MongoDBCheck{Role: "primary"}, policy.ReplicationStatus{}, 0, "the server is a replica, expected the primary"},
		"arbiter":            {"hello", bson.D{set, {Key: "arbiterOnly", Value: true}}, monitor.MongoDBCheck{}, policy.ReplicationStatus{}, 0, "is an arbiter, which has no data"},
		"recovering": {"hello", bson.D{set, {Key: "secondary", Value: false}}, monitor.MongoDBCheck{}, policy.ReplicationStatus{}, 0,
			"is neither primary nor secondary: it is starting or recovering, or has no replica set yet"},
		"another command": {"ping", bson.D{}, monitor.MongoDBCheck{}, policy.ReplicationStatus{}, 0, "the server refused to report its role (primary or replica): it rejected the MongoDB commands hello and isMaster"},
	} {
		t.Run(name, func(t *testing.T) {
			c.check.TLS = monitor.TLSDisable
			s := probeOnce(t, newTarget(t, serveTCP(t, mongoMock(c.command, c.says)), monitor.Monitor{MongoDB: &c.check}))
			if c.fails != "" {
				wantError(t, s, c.fails)
				return
			}

			wantReplication(t, s, c.want)
			if s.Lag != units.Duration(c.lag) {
				t.Errorf("lag %v, want %v", s.Lag, c.lag)
			}
		})
	}

	stranger := newTarget(t, serveTCP(t, func(c net.Conn) {
		_, _ = io.WriteString(c, "SSH-2.0-hunter2, and more\r\n")
		waitClosed(c)
	}),
		monitor.Monitor{MongoDB: &monitor.MongoDBCheck{TLS: monitor.TLSDisable}})
	wantError(t, probeOnce(t, stranger), notMongoDBText)
}
