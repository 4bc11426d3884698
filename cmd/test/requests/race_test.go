//go:build race

package requests

func init() { raceDetector = true }
