package assess

// Overloads returns the findings with the code Overloaded.
//
// Deprecated: Use [Assessment.Detected].
func (a *Assessment) Overloads() []Finding { return withCode(Overloaded, a.detectedInUse()) }
