// Package rpc makes JSON calls to other members, and defines the messages that several components share. It does not
// know who handles them. Start with [Broadcast].
package rpc
