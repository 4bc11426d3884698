// Package versions keeps this version apart from members that run a release before [feature.PreviousRelease].
//
// [CheckStart] refuses the first start beside such a voter, while the operator can still choose another way to upgrade.
// From then on, a [Guard] shuts out any such member. It begins with the levels in the members' records, so a cluster
// that has none below [feature.Previous] makes no call. A record is out of date until the upgraded member has announced
// itself, so only the member's own reply counts against it.
package versions
