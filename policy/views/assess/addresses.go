package assess

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// An AddressFinding is a finding about some addresses of an endpoint that is up.
type AddressFinding struct {
	Finding
	Addresses []policy.AddressStatus
}

// AddressFindings returns the findings AddressDown and AddressUnverified, in the order of pools. They cover standbys too,
// but no endpoint that is drained or that no service uses. The caller must not modify them.
func (a *Assessment) AddressFindings() []AddressFinding { return a.addresses() }

// addressFinder returns the finder of the address findings with a code.
func addressFinder(code Code) finder {
	return func(a *Assessment) (list []Finding) {
		for _, f := range a.addresses() {
			if f.Code == code {
				list = append(list, f.Finding)
			}
		}
		return list
	}
}

func (a *Assessment) findAddresses() (list []AddressFinding) {
	controls := a.state.ActiveControls("")
	byPool := map[string][]int{} // positions in list
	for name, o := range a.state.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			found := addressFindings(&o.Spec, e, a.snap.AddressStatuses(&o.Spec, e))
			if found == nil || a.state.Health(&o.Spec, e, a.snap.LocallyDown()).Status != policy.Up {
				continue
			}
			if effect := controls.EffectOn(&o.Spec, e); effect.Drained != "" || effect.Down != "" {
				continue
			}

			for _, f := range found {
				byPool[name] = append(byPool[name], len(list))
				list = append(list, f)
			}
		}
	}
	if list == nil {
		return nil
	}

	for id, o := range a.state.Services.Refs {
		for _, pool := range slices.Compact(slices.Sorted(a.state.PoolsOf(&o.Spec))) {
			for _, at := range byPool[pool] {
				list[at].Services = append(list[at].Services, id)
			}
		}
	}
	return slices.DeleteFunc(list, func(f AddressFinding) bool { return f.Services == nil })
}

// addressFindings returns the findings about the addresses of an endpoint, without their services.
func addressFindings(pool *policy.Pool, e *policy.Endpoint, all []policy.AddressStatus) (list []AddressFinding) {
	var down, unverified []policy.AddressStatus
	for _, address := range all {
		if address.Status == policy.Down {
			down = append(down, address)
		} else if address.Unverified {
			unverified = append(unverified, address)
		}
	}

	if down != nil {
		f := newFinding(AddressDown, policy.EndpointID(pool.Name, e.Name))
		f.Text = "server " + wording.ServerName(pool.Name, e) + " is up, but " + snapshot.DeadAddresses(down)
		if since := down[0].Since; !since.IsZero() {
			f.Since = since.UnixNano()
		}
		list = append(list, AddressFinding{f, down})
	}

	if unverified != nil {
		f := newFinding(AddressUnverified, policy.EndpointID(pool.Name, e.Name))
		state := " is served unchecked, because "
		if unverified[0].Withheld {
			state = " is unverified: "
		}
		f.Text = "the address " + unverified[0].Address.String() + " of server " + wording.ServerName(pool.Name, e) + state + unverified[0].Cause
		list = append(list, AddressFinding{f, unverified})
	}
	return list
}

// findPrivateAddresses is the finder of PrivateAddress.
func findPrivateAddresses(a *Assessment) (list []Finding) {
	for _, p := range impact.PrivateAnswers(a.state) {
		list = append(list, Finding{Target: p.Endpoint, Services: p.Services, Cause: p.Cause()})
	}
	return list
}

// FailedAlone reports whether an address is down, while one of the endpoints that have it works at another. The server
// there should close its connections once its TTL window has closed.
func (a *Assessment) FailedAlone(address netip.Addr, endpoints []string) bool {
	isDown := func(s policy.AddressStatus) bool { return s.Address == address && s.Status == policy.Down }
	return slices.ContainsFunc(a.members(endpoints), func(m member) bool {
		return slices.ContainsFunc(a.snap.AddressStatuses(a.spec(m.pool, m.index)), isDown) && a.works(m) && len(a.snap.ServicesOf([]string{m.ID})) > 0
	})
}
