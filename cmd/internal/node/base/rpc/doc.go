// Package rpc makes calls to other members, and declares the calls that several components share. It does not know who
// handles them. Start with [Broadcast].
package rpc
