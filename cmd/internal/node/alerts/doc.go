// Package alerts tells people of problems. Its subfolder paging decides when to page, and joins the problems of one
// cause into a page. notify words the problems and other notices, and sends them to receivers. The group may import any
// other of the node.
//
// This package connects those two to the cluster. It tells the notifier what its node sees: each new state, the problems
// that must be polled, and a missing leader. It also saves the open alerts, relays messages for the leader, and forwards
// operators' requests to it. Start with [NewNotifier] and [Watcher].
package alerts
