package externaldns

import "net/http"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [HandleHealth].
func Health(w http.ResponseWriter, p10 *http.Request) { HandleHealth(w, p10) }
