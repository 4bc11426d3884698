// Package sidecar is the program that runs on each server. It has up to five jobs:
//
//   - logs reports the requests and errors in access logs, and shows that those are live (logs.go).
//   - close makes the web server close its connections when a node says so (closer.go).
//   - register adds the server to its pools (register.go), and takes it out at shutdown (leave.go).
//   - load reports the rate of requests (load.go).
//   - reboot drains the server at shutdown in the pools where it did not register, and ends that drain (reboot.go).
//
// One loop checks in with any node (checkin.go). That tells the cluster that the sidecar is alive and which jobs fail, and
// brings the answers on which close, register and reboot act. No error ends a job. Start with [New] and [Sidecar.Run].
// The set-up tries the jobs with a [Checker], or has the running sidecar do so (control.go).
//
// The subfolders parse access logs (accesslog), count and send them (shipper, logfeed), show that they are live (logproof,
// marker), and control nginx, HAProxy and other web servers (webserver). The group knows a cluster only through its API. It
// may import web/api, host, policy and cli/cmdutil.
package sidecar
