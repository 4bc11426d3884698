#!/bin/sh
# Writes COMMIT.jsonl.gz, the log of what a release's own tests of this package apply. See record_test.go.
#
# Usage: record.sh COMMIT PREVIOUS_LEVEL
#
# PREVIOUS_LEVEL is the feature level of the release before COMMIT.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git -C "$here/../../../../.." archive "$1" | tar -x -C "$work"

# Up to 0.9.0, the packages of policy were in no groups.
if [ -d "$work/policy/writes" ]; then
	cd "$work/policy/writes/change"
	cp "$here/record_test.go" .
else
	cd "$work/policy/change"
	sed 's|policy/base/|policy/|' "$here/record_test.go" >record_test.go
fi

# The hook takes the method's place.
sed 's/^func (cache \*ValidationCache) Apply(/func (cache *ValidationCache) applyUnrecorded(/' apply.go >apply.new
mv apply.new apply.go

# The skipped tests replay the logs of other releases.
PREVIOUS_LEVEL=$2 RECORDING=$here/$1.jsonl.gz go test -vet off -count 1 -short -parallel 1 \
	-skip 'ReleasedLogs|TestWordingDoesNotAffectHash|TestCheckSyntaxAgreesWithValidation'
