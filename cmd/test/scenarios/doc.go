// Package scenarios runs the scripts in policy/testdata/scenarios, each of which shows what Meridian does in a
// situation known from another traffic manager. It simulates the cluster and its clock in one process, without Raft or
// the binary. Start with steps_test.go.
//
// Each script runs against the compiled snapshot (Explain and Decide), and against a real DNS server on loopback. The
// health scripts run twice more, with a leader change in each step that affects time, samples or votes. The new leader
// restores the State from a Raft snapshot, and starts without reports.
//
// A script is a txtar archive. Its comment says what the other system does and, after "Meridian:", what Meridian does;
// docs/zones/migrate.md#differences-after-migrating summarizes the differences. Files that it lacks come from world.txtar. The file "steps" has one
// step per line:
//
//	at 10s | wait 10s                  set the State clock, from the start or from now; controls expire by it
//	up|down|unknown TARGETS            set unanimous verdicts; a TARGET is POOL, POOL/ENDPOINT or all
//	probe VANTAGES TARGET ok|fail [x3] probe, one interval apart, through the real rise, fall and quorum
//	probe VANTAGES TARGET lose 30% [x3] [seed 7]      each probe fails at random
//	flap VANTAGES TARGET every 0.5 for 10m [seed 7]   alternate between failing and healthy, in intervals
//	silent|abstain|votes VANTAGES      change how ns1, ns2 or ns3 votes
//	is TARGET up|down|unknown          check the verdict
//	edges TARGET <= 6 | edges TARGET = 0    check how often probes changed verdicts since the last such step
//	leader [NODE] [clock +1h]          change the leader, optionally after shifting its wall clock
//	island VANTAGES | mainland         act as a leaderless node that reaches these vantages; end that
//	drain TARGET [for 1h] "reason" | lift TARGET
//	batch STEP ; STEP                  apply drains and lifts as one change
//	switch NAME on|off
//	config FILE | replace FILE | zone FILE    config merges by name
//	latency SUBJECT us=12 eu=80 | load TARGET 95    the leader adjusts shedding after each load, at and wait
//	beacons PLACE 0-49 us=12 eu=80     record three beacons from each of these /24s of the place
//	signal NAME up|down [for 30s] | signal NAME deleted
//	refused "text"                     check that the previous step was rejected with this text
//	ask NAME TYPE [from PLACE|PREFIX] [assuming down:TARGET]    query; without from, no EDNS Client Subnet
//	= 192.0.2.1 25%, 192.0.2.2+192.0.2.3 3/4; ttl 30; scope 16; own 192.0.2.1
//	= nodata|nxdomain|refused|static ADDRESS
//	why "text" | why not "text"        check the explanation of the last ask
//	warns "text"                       check the snapshot's warnings
//	longest REGION 30                  check the largest TTL of a region's answers
//	crowd NAME TYPE from PLACE         query for each /24 of the place
//	moved none | moved from ANSWER | moved to ANSWER    compare the last two crowd steps
package scenarios
