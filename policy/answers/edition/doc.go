// Package edition manages zone versions: it decides which records secondaries get for a zone, and when its serial
// rises.
//
// One serial always stands for one content. Health changes all the time, so transfers never read it. They read
// State.Flats, which holds each steered name as plain RRsets ("flat records") and changes only together with the
// serial. [UpdateSerials] updates both within an operator's change. After a verdict or a drain, the leader finds the outdated
// services with [StaleServices] and has every node call [Refresh].
//
// All of this runs inside change.Apply, so its results are part of the data format: changing them needs a feature
// level. The package must not depend on node-local state, a clock or the network. Start reading at serials.go, then
// zone_version.go.
package edition
