package client

import "testing"

func TestExplainTakesCountryNames(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	expectLine(t, addr, "explain www.example.com --client Brazil", "", 0, "BR")
	expectLine(t, addr, "explain www.example.com --client country/united§kingdom", "", 0, "GB")
	expectLine(t, addr, "explain www.example.com --client Nowhereland", "", 1, "not a valid client")
}
