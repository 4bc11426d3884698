// Package host adapts a process to its machine and to what runs it: the memory and addresses that it has, a systemd unit
// with its sandbox and its journal, or the Helm chart. It learns of the last two from the environment, and changes nothing
// elsewhere.
//
// Its subfolders are the other helpers that both nodes and commands need: replacing a file (atomicfile), looking up host
// names (resolver), querying one DNS server (dnsclient), and finding the local admin's token (localadmin). The group may
// import only the data model of policy.
package host
