// Package released checks that the stored data of every release still opens whole.
//
// testdata has an archive for each release. It holds the data directory of a node that was killed with changes in its
// log, a backup, and what that release itself said and answered. The tests start this version on the directory, or
// restore the backup, and expect the same. Start with open_test.go.
//
// To add a release, check it out and give its version:
//
//	go test ./cmd/test/released -run TestEveryReleaseIsRecorded -record 0.10.0
//
// That records the program in the checkout, or the one that MERIDIAN_TEST_BINARY names. If the release can store
// something new, first add that to fill_test.go or testdata/config.yaml.tmpl, and to the views in observe_test.go.
//
// Never record a release again to make a test pass, because users have such data. The keys and passwords in the archives
// protect nothing.
package released
