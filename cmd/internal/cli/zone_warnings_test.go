package cli

import "testing"

func TestRecordsTakeRelativeNames(t *testing.T) {
	r := newZoneRig(t)
	r.load("example.com", threeNameservers)

	r.run("zone add example.com www 300 A 192.0.2.7", "www.example.com. 300 A 192.0.2.7")
	r.run("zone set example.com www 300 A 192.0.2.8", "Replaced www.example.com A")
	r.run("get records example.com www", "192.0.2.8")
	r.run("zone unset example.com www A", "Deleted www.example.com A")
}

func TestTextWarnings(t *testing.T) {
	r := newZoneRig(t)
	r.load("example.com", threeNameservers+`@ TXT "v=sp" "f1 mx -all"`+"\n@ TXT v=spf10\n@ TXT it’s", "!warning")

	r.run("zone add example.com @ 300 TXT V=SPF1§-all", "more than one SPF record")
	r.run("zone add example.com a 300 TXT “text”", "curly quotes")
	r.run("zone set example.com _dmarc 300 TXT v=DMARC1;p=none v=DMARC1;p=reject", "more than one DMARC record")
}

func TestReducedNamesOnlyWarn(t *testing.T) {
	const v6 = threeNameservers + "$GENERATE 1-100 h$.lab AAAA 2001:db8::$\n"
	r := newZoneRig(t)
	r.feed("apply -f -", "safetyRules: [{name: keep-names, maxRemoved: 20%}]", "!Error")
	r.load("example.com", v6+"$GENERATE 1-100 h$.lab A 198.51.100.$")

	r.load("example.com --dry-run", v6, "100 names lose their A records")
	r.load("example.com", v6, "100 names lose their A records")
	r.load("example.com --dry-run", v6+"lab NS h1.lab", "hides 99 names")
	r.run("zone add example.com lab 300 NS ns.example.net. --dry-run", "hides 100 names")
	r.run("zone add example.com lab 300 NS ns.example.net.", "Added", "hides 100 names")
	r.run("zone add example.com lab 300 NS ns.example.org.", "!hides")
	r.run("zone set example.com @ 300 NS ns.example.net.", "add the new ones first")
}

func TestDeleteWarnsOfUncheckedMove(t *testing.T) {
	const warning = "only assumes that it has moved: not every server of the parent answers"
	r := newZoneRig(t)
	r.load("example.com", threeNameservers)
	r.run("zone sign example.com", "!Error")
	r.run("zone unsign example.com --moved", "!Error")

	r.run("zone delete example.com --dry-run", warning)
	r.run("zone delete example.com", warning, "Nothing was changed")
	r.run("zone delete example.com --yes", warning, "keys are destroyed")
}
