// Package renames works out which endpoints take the places of others in a change of the configuration, which controls
// follow them, and which servers escape a control. It only reads states. Start reading at [TransitionOf].
package renames
