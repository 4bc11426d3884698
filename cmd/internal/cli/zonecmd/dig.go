package zonecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// digQuery holds the question and flags of the dig command.
type digQuery struct {
	servers []string
	client  string
	tcp     bool
	name    string
	qtype   uint16
}

// digAnswer is one server's response to a digQuery.
type digAnswer struct {
	Node    string   `json:"node,omitempty"`
	Edge    bool     `json:"edge,omitempty"`
	Server  string   `json:"server"`
	Status  string   `json:"status"`
	TTL     uint32   `json:"ttl"`
	Scope   *uint8   `json:"scope,omitempty"`
	Answers []string `json:"answers"`
	Took    string   `json:"took,omitempty"`
	Error   string   `json:"error,omitempty"`

	fallback string // the listener of the node on this machine, whose public address NAT may hide from it
}

func digCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var q digQuery
	c := &cobra.Command{
		Use:   "dig NAME [TYPE]",
		Short: "Send a DNS query to every node and compare the answers",
		Long: `Send a DNS query to every node and report whether the answers agree. Weighted services can
answer differently each time. Edges are summarized, unless you pass --verbose.

Use --client to query on behalf of an address or prefix (EDNS Client Subnet). Use --server
to query specific servers without going through the API.

Exits with 1 if a node does not respond.`,
		Example: `  meridian dig www.example.com
  meridian dig www.example.com AAAA --client 91.10.0.0/24
  meridian dig example.com SOA --server 127.0.0.1:5301 --tcp`,
		Args: cmdutil.NameAndTypeArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			name, err := dnszone.ASCIIName(args[0])
			if err != nil {
				return err
			}

			q.name, q.qtype = dns.Fqdn(name), dns.TypeA
			if len(args) > 1 {
				t, ok := dns.StringToType[strings.ToUpper(args[1])]
				if !ok {
					return fmt.Errorf("%q is not a record type, such as A, AAAA or MX", args[1])
				}
				q.qtype = t
			}

			if _, ok := dns.IsDomainName(q.name); !ok {
				return fmt.Errorf("%q is not a DNS name", args[0])
			}
			return q.run(cmd, g)
		},
	}

	c.Flags().StringSliceVar(&q.servers, "server", nil, "query these DNS servers (host:port) instead of the cluster's nodes")
	c.Flags().StringVar(&q.client, "client", "", "client address or prefix to send as EDNS Client Subnet")
	c.Flags().BoolVar(&q.tcp, "tcp", false, "query over TCP")
	return c
}

// run queries all servers in parallel and prints their answers. It fails if any server does not respond.
func (q *digQuery) run(cmd *cobra.Command, g *cmdutil.GlobalFlags) error {
	msg, err := q.message()
	if err != nil {
		return err
	}

	list, err := q.targets(cmd.Context(), g)
	if err != nil {
		return err
	}

	var all sync.WaitGroup
	for i := range list {
		all.Go(func() { q.exchange(cmd.Context(), msg.Copy(), &list[i]) })
	}

	all.Wait()
	out := cmd.OutOrStdout()
	if g.Output != "table" {
		if _, err := g.PrintStructuredValue(out, list); err != nil {
			return err
		}
	} else {
		printDigAnswers(out, list, g.Verbose)
	}

	for _, a := range list {
		if a.Error != "" {
			return fmt.Errorf("%s did not respond", cmp.Or(a.Node, a.Server))
		}
	}
	return nil
}

// message builds the DNS query, with an EDNS Client Subnet option if --client is set.
func (q *digQuery) message() (*dns.Msg, error) {
	m := new(dns.Msg)
	m.SetQuestion(q.name, q.qtype)
	m.RecursionDesired = false
	m.SetEdns0(1232, false)
	if q.client == "" {
		return m, nil
	}

	p, err := netip.ParsePrefix(q.client)
	if err != nil {
		a, err := netip.ParseAddr(q.client)
		if err != nil {
			return nil, fmt.Errorf("--client %q is neither an address nor a prefix (91.10.0.1, 91.10.0.0/24)", q.client)
		}
		p = netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen())
	}

	family := uint16(1)
	if p.Addr().Is6() {
		family = 2
	}

	m.IsEdns0().Option = append(m.IsEdns0().Option, &dns.EDNS0_SUBNET{
		Code: dns.EDNS0SUBNET, Family: family, SourceNetmask: uint8(p.Bits()), Address: p.Masked().Addr().AsSlice(),
	})
	return m, nil
}

// targets returns an empty digAnswer for each server to query: those in --server, or else the DNS address of each node.
func (q *digQuery) targets(ctx context.Context, g *cmdutil.GlobalFlags) ([]digAnswer, error) {
	var list []digAnswer
	for _, s := range q.servers {
		list = append(list, digAnswer{Server: withDNSPort(s)})
	}

	if len(list) > 0 {
		return list, nil
	}

	conn, err := g.Connect()
	if err != nil {
		return nil, err
	}

	status, err := cmdutil.FetchCluster(ctx, conn)
	if err != nil {
		return nil, err
	}

	for _, m := range status.Members {
		member := policy.Member{Cluster: m.Cluster, DNS: m.Dns, DNSAddress: m.DnsAddress}
		target := digAnswer{Node: m.Node, Edge: m.Edge, Server: dnsclient.AddressOf(member)}
		if m.Node == status.Node && !slices.Contains(m.Dns, target.Server) && !slices.ContainsFunc(conn.Addresses(), isRemoteAPI) {
			target.fallback = dnsclient.LocalAddress(member)
		}
		if target.Server != "" && !(m.Edge && m.Stopped != "") {
			list = append(list, target)
		}
	}

	if len(list) == 0 {
		return nil, errors.New("no node reports a DNS address; list the servers with --server")
	}
	return list, nil
}

// isRemoteAPI reports whether an API address may be that of another machine.
func isRemoteAPI(u *url.URL) bool {
	return u.Scheme != "unix" && !dnsclient.IsLoopback(net.JoinHostPort(u.Hostname(), u.Port()))
}

// exchange sends msg to a.Server and stores the response in a. It retries a truncated response over TCP.
func (q *digQuery) exchange(ctx context.Context, msg *dns.Msg, a *digAnswer) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	client := dnsclient.Client{Timeout: 2 * time.Second, TCPOnly: q.tcp}
	res, took, err := client.Exchange(ctx, msg, a.Server)
	if err != nil && a.fallback != "" {
		// If the API is reached through a tunnel, this machine's own resolver may respond instead.
		if local, rtt, localErr := client.Exchange(ctx, msg, a.fallback); localErr == nil && !local.RecursionAvailable {
			a.Server = a.fallback
			res, took, err = local, rtt, nil
		}
	}

	a.Answers = []string{}
	if err != nil {
		a.Status, a.Error = "no answer", err.Error()
		return
	}

	a.Status, a.Took = dns.RcodeToString[res.Rcode], took.Round(10*time.Microsecond).String()
	if res.Rcode == dns.RcodeSuccess && len(res.Answer) == 0 {
		a.Status = "NODATA"
	}

	for i, rr := range res.Answer {
		if h := rr.Header(); i == 0 || h.Ttl < a.TTL {
			a.TTL = h.Ttl
		}
		a.Answers = append(a.Answers, strings.TrimPrefix(rr.String(), rr.Header().String()))
	}

	slices.Sort(a.Answers)
	if opt := res.IsEdns0(); opt != nil {
		for _, o := range opt.Option {
			if s, ok := o.(*dns.EDNS0_SUBNET); ok {
				a.Scope = &s.SourceScope
			}
		}
	}
}

// printDigAnswers prints each server's answer, and whether the answers agree. Edges get rows only if allEdges is set.
func printDigAnswers(w io.Writer, list []digAnswer, allEdges bool) {
	var rows [][]string
	edgesByResult := map[string][]string{}
	serversByAnswer := map[string][]string{}
	for _, a := range list {
		scope, ttl := "-", "-"
		if a.Scope != nil {
			scope = "/" + strconv.Itoa(int(*a.Scope))
		}
		if len(a.Answers) > 0 {
			ttl = strconv.FormatUint(uint64(a.TTL), 10)
		}

		answers := strings.Join(a.Answers, " ")
		key := cmdutil.OrDash(answers) + " (" + a.Status + ")"
		if a.Error != "" {
			answers, key = a.Error, ""
		} else {
			serversByAnswer[key] = append(serversByAnswer[key], cmp.Or(a.Node, a.Server))
		}

		if a.Edge && !allEdges {
			edgesByResult[key] = append(edgesByResult[key], a.Node)
			continue
		}
		rows = append(rows, []string{cmdutil.OrDash(a.Node), a.Server, a.Status, ttl, scope, cmdutil.OrDash(answers)})
	}

	for _, key := range slices.Sorted(maps.Keys(edgesByResult)) { // those without a response come first
		fmt.Fprintf(w, "%s: %s\n", cmdutil.EdgeList(edgesByResult[key]), cmp.Or(key, "no answer"))
	}

	slices.SortStableFunc(rows, func(a, b []string) int { return strings.Compare(a[0], b[0]) })
	cmdutil.PrintTable(w, []string{"NODE", "SERVER", "STATUS", "TTL", "SCOPE", "ANSWER"}, rows)
	switch answered := len(list) - countErrors(list); {
	case len(serversByAnswer) > 1:
		fmt.Fprintln(w, "The answers differ:")
		for _, key := range slices.Sorted(maps.Keys(serversByAnswer)) {
			servers := strings.Join(serversByAnswer[key], ", ")
			if len(edgesByResult) > 0 {
				servers = cmdutil.ShortList(serversByAnswer[key])
			}
			fmt.Fprintf(w, "  %s: %s\n", servers, key)
		}
		fmt.Fprintln(w, "This is normal for a service that picks among several servers. Otherwise, check meridian cluster status.")
	case answered > 1:
		fmt.Fprintf(w, "All %d responses agree.\n", answered)
	}
}

// countErrors returns the number of answers that report an error.
func countErrors(list []digAnswer) (n int) {
	for _, a := range list {
		if a.Error != "" {
			n++
		}
	}
	return n
}
