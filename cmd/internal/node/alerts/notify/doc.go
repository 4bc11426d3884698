// Package notify sends cluster events to receivers: webhooks, email, Slack, Teams, Discord, PagerDuty and Alertmanager.
//
// Every node derives the same notices from the states that it applies (conditions.go) and keeps a bounded number of them.
// Only the leader delivers them, to each receiver at its own pace (worker.go). The progress of each receiver is
// replicated, so that a new leader continues from there. A notice is delivered at least once, with the same ID each
// time. messages.go chooses the format, and send.go makes the attempts, over HTTP or SMTP.
//
// Receivers that people read get one page for each cause instead (pages.go). Package paging decides on those.
//
// Lost members, alarms, overloads, failing requests and expiring certificates are polled by the leader, and copied by
// the others (problems.go). A node without a leader says so by itself (leaderless.go).
//
// The package reaches its node only through [Config], and knows nothing of Raft. Start reading at notifier.go.
package notify
