package probes

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const notMongoDBText = "not a MongoDB response"

var errNotMongoDB = fail(monitor.CauseProtocol, 0, "%s", notMongoDBText)

// mongoHello is MongoDB's response to the hello command, which needs no login.
type mongoHello struct {
	OK         float64       `bson:"ok"`
	Writable   bool          `bson:"isWritablePrimary"`
	Master     bool          `bson:"ismaster"` // the isMaster command's name for Writable
	Secondary  bool          `bson:"secondary"`
	Arbiter    bool          `bson:"arbiterOnly"`
	Hidden     bool          `bson:"hidden"`
	Message    string        `bson:"msg"` // "isdbgrid" from a mongos
	Set        string        `bson:"setName"`
	ElectionID bson.ObjectID `bson:"electionId"`
	Now        time.Time     `bson:"localTime"`
	LastWrite  struct {
		At     time.Time     `bson:"lastWriteDate"`
		OpTime bson.RawValue `bson:"opTime"`
	} `bson:"lastWrite"`
}

// probeMongoDB asks one server for its role. It uses no driver, because drivers connect to all members of the replica
// set.
func probeMongoDB(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.MongoDB
	conn, err := t.dial(ctx, c.Port)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer closeOnDone(ctx, conn)()

	if c.TLS != monitor.TLSDisable {
		if conn, err = t.handshake(ctx, conn, t.serverName(c.SNI, ""), c.TLS == monitor.TLSVerify); err != nil {
			return err
		}
	}

	var h mongoHello
	sent := time.Now()
	for _, command := range []string{"hello", "isMaster"} { // servers before 4.4.2 support only isMaster
		if h, err = sendMongoHello(conn, command); err != nil {
			return err
		}
		if h.OK == 1 {
			break
		}
	}

	t.Trace.FirstByte = time.Since(sent)
	if h.OK != 1 {
		return fail(monitor.CauseContent, 0, "the server refused to report its role (primary or replica): it rejected the MongoDB commands hello and isMaster")
	}

	if h.Message == "isdbgrid" {
		t.Trace.Standing, t.Trace.Status = policy.ReplicationStatus{Router: true}, "router"
		if c.Role == monitor.RoleReplica {
			return fail(monitor.CauseRole, 0, "the server is a router (mongos), but the monitor expects a replica; probe a member of the replica set instead")
		}
		return nil
	}

	s := h.replication()
	if s.Role == "" {
		return fail(monitor.CauseRole, 0, "%s", s.reason)
	}
	return t.checkRole(s, c.Role, c.MaxLag)
}

// replication derives the server's role, term and lag from the response.
func (h *mongoHello) replication() (s replicationState) {
	if h.Set != "" {
		s.Cluster = clusterID("mongodb " + h.Set)
	}

	switch {
	case h.Writable || h.Master:
		s.Role = monitor.RolePrimary
		s.Term = binary.BigEndian.Uint64(h.ElectionID[4:]) // the first four bytes never change
	case h.Hidden:
		s.reason = "is a hidden member, which serves no clients; remove it from the pool"
	case h.Secondary:
		s.Role = monitor.RoleReplica
		var last struct {
			Term int64 `bson:"t"`
		}
		if h.LastWrite.OpTime.Unmarshal(&last) == nil && last.Term > 0 {
			s.Term = uint64(last.Term)
		}
		if h.LastWrite.At.IsZero() || h.Now.IsZero() {
			s.reason = "the server does not report it"
			break
		}
		s.lagKnown, s.lag = true, max(0, h.Now.Sub(h.LastWrite.At))
	case h.Arbiter:
		s.reason = "is an arbiter, which has no data"
	default:
		s.reason = "is neither primary nor secondary: it is starting or recovering, or has no replica set yet"
	}

	return s
}

// sendMongoHello sends a hello or isMaster command in an OP_MSG, and parses the response.
func sendMongoHello(conn net.Conn, command string) (h mongoHello, err error) {
	const (
		opMsg = 2013
		head  = 16 + 4 + 1 // header (length, request ID, response ID, opcode), flags, section kind
	)

	document, err := bson.Marshal(bson.D{{Key: command, Value: 1}, {Key: "$db", Value: "admin"}})
	if err != nil {
		return h, err
	}

	order := binary.LittleEndian
	message := order.AppendUint32(nil, uint32(head+len(document)))
	message = order.AppendUint32(order.AppendUint32(message, 1), 0)
	message = append(order.AppendUint32(order.AppendUint32(message, opMsg), 0), 0)
	if _, err := conn.Write(append(message, document...)); err != nil {
		return h, err
	}

	header := make([]byte, head)
	if _, err := io.ReadFull(conn, header); err != nil {
		return h, sanitizeError(err, monitor.CauseProtocol, notMongoDBText)
	}

	size := order.Uint32(header)
	if size < head || size > maxSessionBytes || order.Uint32(header[12:]) != opMsg || header[head-1] != 0 {
		return h, errNotMongoDB
	}

	document = make([]byte, size-head)
	if _, err := io.ReadFull(conn, document); err != nil {
		return h, sanitizeError(err, monitor.CauseProtocol, notMongoDBText)
	}
	if len(document) < 4 || uint64(order.Uint32(document)) > uint64(len(document)) { // a checksum may follow
		return h, errNotMongoDB
	}
	if err := bson.Unmarshal(document[:order.Uint32(document)], &h); err != nil {
		return h, errNotMongoDB
	}

	return h, nil
}
