package monitor

// Connection describes how the probes of a monitor reach their server.
type Connection struct {
	Port      int  // 0 for a kind without a port
	Datagram  bool // probes open no connection
	Cleartext bool // the kind has TLS settings, and this monitor does not use TLS

	// ClosesWithoutTLS is set if a server that requires TLS just closes a connection without it.
	ClosesWithoutTLS bool
}

// Connection returns how the monitor's probes reach their server. Its port is final only if m has its defaults.
func (m *Monitor) Connection() Connection {
	if set := m.kinds(); len(set) > 0 {
		return set[0].spec.connection(set[0].key)
	}
	return Connection{}
}

func (c *HTTPCheck) connection(key string) Connection {
	return Connection{Port: c.Port, Cleartext: key == "http"}
}

func (c *TCPCheck) connection(string) Connection { return Connection{Port: c.Port} }

func (c *TLSCheck) connection(string) Connection { return Connection{Port: c.Port} }

func (c *ICMPCheck) connection(string) Connection { return Connection{Datagram: true} }

func (c *DNSCheck) connection(string) Connection {
	return Connection{Port: c.Port, Datagram: c.Protocol != "tcp"}
}

func (c *GRPCCheck) connection(string) Connection { return Connection{Port: c.Port, Cleartext: !c.TLS} }

func (c *UDPCheck) connection(string) Connection { return Connection{Port: c.Port, Datagram: true} }

func (c *DatabaseCheck) connection(string) Connection {
	return Connection{Port: c.Port, Cleartext: c.TLS == TLSDisable}
}

func (c *RedisCheck) connection(string) Connection {
	return Connection{Port: c.Port, Cleartext: c.TLS == TLSDisable, ClosesWithoutTLS: true}
}

func (c *CassandraCheck) connection(string) Connection {
	return Connection{Port: c.Port, Cleartext: c.TLS == TLSDisable, ClosesWithoutTLS: true}
}

func (c *MongoDBCheck) connection(string) Connection {
	return Connection{Port: c.Port, Cleartext: c.TLS == TLSDisable, ClosesWithoutTLS: true}
}

func (c *ExecCheck) connection(string) Connection { return Connection{} }

func (c *SignalCheck) connection(string) Connection { return Connection{} }
