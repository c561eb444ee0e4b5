//go:build race

package causalcheck

func init() { hasRaceDetector = true }
