package sidecar

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/marker"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
)

// closeMargin is how long a server may take to close a connection, beyond its limit on the age.
const closeMargin = 3 * time.Second

// caddyLimits says what cannot be done harmlessly with Caddy.
const caddyLimits = ". With TLS, one reload in a drain ends the open HTTP/2 connections and WebSockets; later ones, and those of HTTP/3, may stay open"

// checkClose checks the web server's configuration, and has the server load the sidecar's line. With byEffect set, it also has
// the server close connections, and looks whether it does.
func (c Checker) checkClose(ctx context.Context, byEffect bool) (f Finding, err error) {
	web := c.s.cfg.Web()
	if err := web.Inspect(ctx); err != nil {
		return f, err
	}

	f.Warnings = web.Advice(ctx)
	if web.IsToldToClose() {
		f.Text = "the web server has been told to close its connections, so it is not reloaded now"
		return f, nil
	}

	if err = web.Rehearse(ctx); err == nil {
		err = web.Load(ctx)
	}

	switch {
	case errors.Is(err, webserver.ErrNoEffect):
		return f.withDoubt(err), nil
	case err != nil:
		return f, err
	case web.Kind == "":
		f.Text = "the command succeeds with MERIDIAN_CONNECTIONS=keep-alive; it was not tried with close"
		return f, nil
	}

	f.Text = web.Kind + " has loaded the line"
	if !web.CanInspect() {
		f.Text = web.Kind + " has reloaded, but without --web-server-config, its line is not checked"
	}

	if byEffect {
		text, err := c.tryClosing(ctx)
		if err != nil {
			return f.withDoubt(err), nil
		}
		f.Text += text
	}

	if web.Kind == webserver.Caddy {
		f.Text += caddyLimits
	}
	return f, nil
}

// tryClosing has the server close its connections until it has closed one of this process's. It returns the end of a sentence
// about that, or an error if the server has not.
func (c Checker) tryClosing(ctx context.Context) (text string, err error) {
	web := c.s.cfg.Web()
	if limit := web.OwnAgeLimit(ctx); limit > 0 {
		return fmt.Sprintf(", and keeps its own keepalive_time of %v", limit), nil
	}
	if web.HasHarmfulLine(ctx) {
		return "; that was not tried by a request", nil
	}

	target, err := c.closingTarget(ctx)
	if err != nil {
		return "; that was not tried by a request, because " + err.Error(), nil
	}
	if always, _ := target.IsClosed(ctx, 0); always {
		return fmt.Sprintf(", and %v closes each connection anyway", target), nil
	}

	defer func() { err = errors.Join(err, web.Set(context.WithoutCancel(ctx), webserver.KeepAlive)) }()
	if err := web.Set(ctx, webserver.Trial); err != nil {
		return "", err
	}

	within := closeMargin
	if web.Kind == webserver.Nginx {
		within += webserver.AgeLimit
	}

	// The first request may still reach a worker from before the reload, which then drops the connection.
	closed, err := target.IsClosed(ctx, within)
	if err != nil && ctx.Err() == nil {
		closed, err = target.IsClosed(ctx, within)
	}
	if err == nil && !closed {
		_, where := web.Line()
		err = fmt.Errorf("%s kept a connection to %v open for %v after it was told to close it; is the line in %s, and is that where clients connect?",
			web.Kind, target, within, where)
		if web.Kind == webserver.Nginx {
			err = fmt.Errorf("%w A return outside any location bypasses the limit", err)
		}
	}
	return fmt.Sprintf(", and closed a connection to %v when told to", target), err
}

// closingTarget returns a target at which the web server answers.
func (c Checker) closingTarget(ctx context.Context) (marker.Target, error) {
	server, _, err := c.s.describe(ctx)
	if err != nil {
		return marker.Target{}, err
	}
	if c.s.cfg.NoMarkedRequests || len(server.Sites) == 0 {
		return marker.Target{}, errors.New("marked requests are switched off, or no service uses the server")
	}

	choice := marker.Sender{}.ChooseFor(ctx, server, server.Sites[0])
	if choice.Targets == nil {
		return marker.Target{}, choice.Err
	}
	return choice.Targets[0], nil
}
