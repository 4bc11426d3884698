package monitor

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

func (c *DatabaseCheck) validate(at, _ string, p *apierr.Problems) {
	validateOptionalPort(p, at, c.Port)
	if c.User == "" {
		p.Add(at+"/user", "a user name is required")
	}
	validate.Line(p, at+"/user", "the user", c.User, maxName)
	validate.Line(p, at+"/database", "the database", c.Database, maxName)
	validateDatabaseTLS(p, at, c.TLS, c.SNI, c.TLSTrust)
	validateRole(p, at, c.Role, c.MaxLag)
}

func (c *RedisCheck) validate(at, _ string, p *apierr.Problems) {
	validateOptionalPort(p, at, c.Port)
	validateLogin(p, at, c.User, c.Password)
	validateDatabaseTLS(p, at, c.TLS, c.SNI, c.TLSTrust)
	validateRole(p, at, c.Role, c.MaxLag)
	if c.Sentinels != nil {
		c.Sentinels.validate(at+"/sentinels", c, p)
	}
}

func (s *Sentinels) validate(at string, c *RedisCheck, p *apierr.Problems) {
	if c.Role == "" {
		p.Add(at, `Redis Sentinels are queried only when the monitor has a "role" setting; set role: observe, or remove "sentinels"`)
	}
	if s.Master == "" {
		p.Add(at+"/master", `the Sentinel master name is missing; it follows "sentinel monitor" in the Sentinel configuration`)
	}

	validate.Line(p, at+"/master", "the name", s.Master, maxName)
	if len(s.Addresses) == 0 || len(s.Addresses) > MaxSentinels {
		p.Add(at+"/addresses", "found %d addresses of Redis Sentinels; list every Sentinel that monitors the server, at least 1 and up to %d", len(s.Addresses), MaxSentinels)
	}

	seen := map[string]bool{}
	for i, a := range s.Addresses {
		host, port, err := parseSentinelAddress(a)
		place := fmt.Sprintf("%s:%d", host, port)
		if strings.Contains(host, ":") {
			place = fmt.Sprintf("[%s]:%d", host, port)
		}

		if err != nil {
			p.Add(fmt.Sprintf("%s/addresses/%d", at, i), "%v", err)
		} else if seen[place] {
			p.Add(fmt.Sprintf("%s/addresses/%d", at, i), "Redis Sentinel %s is listed twice and would get two votes on which server is the primary; remove the duplicate", place)
		}
		seen[place] = true
	}

	validateLogin(p, at, s.User, s.Password)
	d := c.withDefaults().Sentinels
	validateDatabaseTLS(p, at, d.TLS, "", s.TLSTrust)
}

// validateLogin checks an optional user name and its password.
func validateLogin(p *apierr.Problems, at, user string, password *secrets.Ref) {
	validate.Line(p, at+"/user", "the user", user, maxName)
	if user != "" && password == nil {
		p.Add(at+"/user", "a user needs a password; set password: {secret: NAME}")
	}
}

// validateDatabaseTLS checks the TLS settings that all database monitors have.
func validateDatabaseTLS(p *apierr.Problems, at, tls, sni string, trust TLSTrust) {
	if tls != "" {
		validate.OneOf(p, at+"/tls", "tls", tls, TLSVerify, TLSRequire, TLSDisable)
	}

	validateServerName(p, at+"/sni", sni)
	if sni != "" && tls == TLSDisable {
		p.Add(at+"/sni", `a TLS server name ("sni") cannot be used with tls: disable; remove "sni", or turn TLS on`)
	}
	if tls == TLSDisable {
		trust.rejectWithoutTLS(at, "leave it out, or leave out tls: disable", p)
	}
}

// validateRole checks the role and maxLag of a database monitor.
func validateRole(p *apierr.Problems, at, role string, lag units.Duration) {
	if role != "" {
		validate.OneOf(p, at+"/role", "role", role, RolePrimary, RoleReplica, RoleObserve)
	}
	if lag != 0 {
		validate.Between(p, at+"/maxLag", "a maxLag", lag, units.Duration(100*time.Millisecond), units.Duration(24*time.Hour))
		if role != RoleReplica && role != RoleObserve {
			p.Add(at+"/maxLag", `the "maxLag" setting applies only to monitors with role: replica or role: observe; set one of those roles, or remove "maxLag"`)
		}
	}
}

// cqlSelect matches a CQL statement that begins with SELECT.
var cqlSelect = regexp.MustCompile(`(?i)^\s*SELECT\s`)

func (c *CassandraCheck) validate(at, _ string, p *apierr.Problems) {
	validateOptionalPort(p, at, c.Port)
	validateLogin(p, at, c.User, c.Password)
	if c.Password != nil && c.User == "" {
		p.Add(at+"/user", "a user name is required")
	}

	validateDatabaseTLS(p, at, c.TLS, c.SNI, c.TLSTrust)
	if c.Query != "" && !cqlSelect.MatchString(c.Query) {
		p.Add(at+"/query", "the query must be a SELECT, because probes must not change data")
	}
	if len(c.Query) > maxText {
		p.Add(at+"/query", "the query has %d bytes; the limit is %d", len(c.Query), maxText)
	}

	if c.Consistency != "" {
		validate.OneOf(p, at+"/consistency", "consistency", c.Consistency, slices.Sorted(maps.Keys(CassandraConsistencies))...)
		if c.Query == "" {
			p.Add(at+"/consistency", "the key \"consistency\" applies only to a custom query; set \"query\", or remove \"consistency\"")
		}
	}
}

func (c *MongoDBCheck) validate(at, _ string, p *apierr.Problems) {
	validateOptionalPort(p, at, c.Port)
	validateDatabaseTLS(p, at, c.TLS, c.SNI, c.TLSTrust)
	validateRole(p, at, c.withDefaults().Role, c.MaxLag)
	if idle := units.Duration(15 * time.Second); c.MaxLag != 0 && c.MaxLag < idle {
		p.Add(at+"/maxLag", "maxLag must be at least %v, not %v: an idle primary writes every 10 s, so its replicas appear to lag in between", idle, c.MaxLag)
	}
}
