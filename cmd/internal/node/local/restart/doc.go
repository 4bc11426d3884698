// Package restart hands a node or agent over to a new process without losing a query. It knows the handover protocol,
// but not what is being restarted. Start with [Config].
package restart
