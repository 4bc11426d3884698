// Package setup implements meridian init and meridian join, which turn a machine into a node.
//
// Both choose the settings, prepare the node's data in this process, write node.yaml and start the node. So no file
// ever holds bootstrap or a join token, and errors reach the terminal instead of a log. On a machine that is a node
// already, they only start it and report. Start with init.go and join.go; machine.go has the steps that they share.
//
// It also keeps the deprecated meridian schedule-backups.
package setup
