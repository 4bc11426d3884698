package marker

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/web/api"
)

const (
	chooseTimeout = 15 * time.Second
	sitesAtOnce   = 16
	maxRedirects  = 3
	maxOtherSites = 10 // that stand in for a service whose name the web server does not know
)

// A Choice has the targets that stand for the clients of one service.
type Choice struct {
	Site    api.ServerSite
	Targets []Target
	Err     error // why there are none, or why they may be the wrong ones
}

// An attempt is a target that clients may use, with the result of a request.
type attempt struct {
	Target
	rank     rank
	status   int
	location *url.URL // of a redirect
	err      error
}

// Choose tries the ports of a server, and returns the targets of each of its sites.
func (s Sender) Choose(ctx context.Context, server Server) []Choice {
	ctx, cancel := context.WithTimeout(ctx, chooseTimeout)
	defer cancel()

	var sites sync.WaitGroup
	choices := make([]Choice, len(server.Sites))
	turns := make(chan struct{}, sitesAtOnce)
	for i, site := range server.Sites {
		turns <- struct{}{}
		sites.Go(func() {
			choices[i] = s.ChooseFor(ctx, server, site)
			<-turns
		})
	}

	sites.Wait()
	return choices
}

// ChooseFor returns the targets of one site.
func (s Sender) ChooseFor(ctx context.Context, server Server, site api.ServerSite) Choice {
	choice := Choice{Site: site}
	byName := s.tryNames(ctx, server, site.Names)
	chosen := server.pickName(byName)

	// A default site has answered. If it has no page, the clients must use a name that Meridian does not know.
	if others := server.otherSites(); others != nil && !slices.ContainsFunc(site.Names, server.hasSite) {
		if slices.ContainsFunc(chosen, attempt.isServed) || len(others) > maxOtherSites {
			choice.Err = fmt.Errorf("the web server has no site named %s, so only its default site was checked; give the monitor the host that clients use", site.Names[0])
		} else if found := servedOnly(s.tryNames(ctx, server, others)); found != nil {
			chosen = found
		}
	}

	for _, a := range chosen {
		a = s.follow(ctx, server, a)
		if !slices.Contains(choice.Targets, a.Target) {
			choice.Targets = append(choice.Targets, a.Target)
		}

		if path := server.healthPath(); a.status >= http.StatusMultipleChoices && path != "" { // a success shows that the log has more than errors
			a.Path = path
			_, _ = s.Send(ctx, a.Target)
		}
	}

	if all := slices.Concat(byName...); chosen == nil && len(all) > 0 {
		choice.Err = fmt.Errorf("%v does not answer (%w)", all[0].Target, all[0].err)
	} else if chosen == nil {
		choice.Err = fmt.Errorf("no port is known on which the server speaks HTTP for %s", site.Service)
	}
	return choice
}

// tryNames sends a request to each candidate of each name, and returns the attempts by name.
func (s Sender) tryNames(ctx context.Context, server Server, names []string) [][]attempt {
	var requests sync.WaitGroup
	byName := make([][]attempt, len(names))
	for i, name := range names {
		byName[i] = server.candidates(name)
		for k := range byName[i] {
			requests.Go(func() { s.try(ctx, &byName[i][k]) })
		}
	}

	requests.Wait()
	return byName
}

// try sends the request of an attempt, and records the result there.
func (s Sender) try(ctx context.Context, a *attempt) {
	res, err := s.Send(ctx, a.Target)
	a.err = err
	if err == nil {
		a.status = res.StatusCode
		a.location, _ = res.Location() // most responses have none
	}
}

// pickName returns the likeliest attempts of the first name that is served, or else of the first that gets any response. If the
// web server has no site of that name, a default site may have answered, so it adds those of a name that it does have.
func (s Server) pickName(byName [][]attempt) (chosen []attempt) {
	for _, attempts := range byName {
		best := likeliest(attempts)
		served := slices.ContainsFunc(best, attempt.isServed)
		switch {
		case chosen == nil || (served && !slices.ContainsFunc(chosen, attempt.isServed)):
			chosen = best
		case served && s.hasSite(best[0].Name) && !s.hasSite(chosen[0].Name):
			chosen = append(best, chosen...)
		}
	}
	return chosen
}

// servedOnly returns the likeliest attempts of each name that are served.
func servedOnly(byName [][]attempt) (list []attempt) {
	for _, attempts := range byName {
		for _, a := range likeliest(attempts) {
			if a.isServed() {
				list = append(list, a)
			}
		}
	}
	return list
}

// follow returns the attempt at the root of the site to which an attempt redirects, if that is on this server too, and
// otherwise a. The clients stay there, and it may have another log.
func (s Sender) follow(ctx context.Context, server Server, a attempt) attempt {
	for range maxRedirects {
		if a.location == nil || !a.isServed() {
			break
		}

		name := strings.ToLower(a.location.Hostname())
		port, _ := strconv.Atoi(cmp.Or(a.location.Port(), map[string]string{"http": "80", "https": "443"}[a.location.Scheme]))
		candidates := server.candidates(name)
		i := slices.IndexFunc(candidates, func(next attempt) bool { return next.Port == port })
		if i < 0 || candidates[i].Target == a.Target || (name != a.Name && !server.hasSite(name)) {
			break
		}

		if s.try(ctx, &candidates[i]); candidates[i].err != nil {
			break
		}
		a = candidates[i]
	}
	return a
}

// isServed reports whether the attempt got a page or a redirect.
func (a attempt) isServed() bool { return a.err == nil && a.status < http.StatusBadRequest }

// likeliest returns those of the attempts for one name whose ports the clients are taken to use, or nil if none was answered.
func likeliest(attempts []attempt) []attempt {
	only := func(keep func(attempt) bool) []attempt {
		return slices.DeleteFunc(slices.Clone(attempts), func(a attempt) bool { return a.err != nil || !keep(a) })
	}

	// Beside HTTPS, port 80 often has only a redirect or a default site, with another log.
	hasTLS := len(only(func(a attempt) bool { return a.rank == standard && a.TLS })) > 0
	for _, list := range [][]attempt{
		only(func(a attempt) bool {
			return a.rank == standard && (a.TLS || !hasTLS || a.status < http.StatusMultipleChoices)
		}),
		only(func(a attempt) bool { return a.rank == unprobed && a.isServed() }), // and so not a port for statistics
		only(func(a attempt) bool { return a.rank == monitored }),
		only(func(attempt) bool { return true }),
	} {
		if len(list) > 0 {
			return list
		}
	}
	return nil
}
