#!/bin/sh
# Records what a release's own code answers for the scenarios of corpus_test.go.
#
# For 28b444f2, a later cowtree was put in first. It has the same behavior, and compiles much faster.
#
# Usage: record.sh COMMIT FEATURE_LEVEL
set -eu

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git -C "$here/../../../.." archive "$1" go.mod go.sum policy | tar -x -C "$work"
mkdir "$work/answers"
cd "$work"

# Up to 0.9.0, the packages of policy were in no groups.
paths=
[ -d policy/answers ] || paths='s|policy/answers/|policy/|'
sed "$paths" "$here/../corpus_test.go" >answers/corpus_test.go
sed "$paths" "$here/record_test.go" >answers/record_test.go

LEVEL=$2 RECORDING=$here/$1.txt.gz go test -vet off -count 1 -run TestRecord ./answers
