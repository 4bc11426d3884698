package update

import (
	"io"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// FuzzUpdate reads an update and applies it as it comes from the log. The zone must stay valid.
func FuzzUpdate(f *testing.F) {
	const text = "$TTL 60\n@ SOA ns admin 1 3600 600 86400 60\n@ NS ns\nns A 192.0.2.1\nwww CNAME ns\n"
	apex, key := dnszone.MustName("example.org"), dnszone.MustName("key")
	zone, _, err := zonefile.Parse(strings.NewReader(text), apex, "", zonefile.Limits{})
	if err != nil {
		f.Fatal(err)
	}

	grant, err := zonefile.ParseGrant("subtree:example.org")
	if err != nil {
		f.Fatal(err)
	}

	state := policy.NewState()
	state.Feature = feature.Latest
	state, _, _ = change.Apply(state, 1, change.Change{Body: change.PutZone{Zone: zone}})
	state.TSIGKeys.Set(key.Key(), tsigkey.Key{Name: key, Grants: []tsigkey.Grant{grant}})

	update := func(t testing.TB, packet []byte) *dnszone.Zone {
		r := &dnsserver.Request{Msg: new(dns.Msg), Packet: packet}
		body := change.UpdateZone{ID: change.UpdateID(key, nil, 1), Key: key, Zone: apex}
		if r.Msg.Unpack(packet) != nil || len(r.Msg.Question) != 1 || readSections(r, &body) != nil {
			return zone
		}

		entry, err := change.Encode(change.Change{Body: body})
		if err != nil {
			t.Fatal(err)
		}

		c, err := change.Decode(entry)
		if err != nil {
			t.Fatal(err)
		}

		next, _, err := change.Apply(state, 2, c)
		if err != nil {
			t.Fatal(err)
		}
		return next.ZoneFor(apex)
	}

	for i, record := range []string{
		"new A 192.0.2.2", "@ MX 10 ns", "www CNAME other", "@ SOA ns admin 9 1 1 1 1", "_s._tcp SRV 1 2 3 ns", `t TXT "a" ""`, "sub NS ns",
		"d DNAME example.net.", "@ HTTPS 1 . alpn=h2 ipv4hint=192.0.2.1", `@ CAA 0 issue "ca"`, `n NAPTR 1 2 "s" "x" "" ns`, `u TYPE65280 \# 1 00`,
	} {
		for j, section := range []func(*dns.Msg, []dns.RR){(*dns.Msg).Insert, (*dns.Msg).Remove, (*dns.Msg).RemoveRRset, (*dns.Msg).RemoveName, (*dns.Msg).Used, (*dns.Msg).NameNotUsed} {
			rr, err := dns.NewRR("$ORIGIN example.org.\n" + record)
			if err != nil {
				f.Fatal(err)
			}

			m := new(dns.Msg).SetUpdate("example.org.")
			m.Compress = true
			section(m, []dns.RR{rr})

			packet, err := m.Pack()
			if err != nil || (i+j == 0 && update(f, packet).Records != zone.Records+1) {
				f.Fatalf("%s is not added: %v", record, err)
			}
			f.Add(packet)
		}
	}

	f.Fuzz(func(t *testing.T, packet []byte) {
		z := update(t, packet)
		if mistakes, _ := zonefile.Check(z); len(mistakes) > 0 {
			t.Fatalf("the zone has the mistakes %v after the update, want none", mistakes)
		}
		if err := zonefile.Write(io.Discard, z); err != nil {
			t.Fatal(err)
		}
	})
}
