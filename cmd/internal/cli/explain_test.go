package cli

import "testing"

func TestExplainTakesCountryNames(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	expectLine(t, addr, "explain www.example.com --client Brazil", "", 0, "place     Brazil")
	expectLine(t, addr, "explain www.example.com --client country/united§kingdom", "", 0, "place     United Kingdom")
	expectLine(t, addr, "explain www.example.com --client Nowhereland", "", 1, "not a valid client")
}
