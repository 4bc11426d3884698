package cli

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// explainCommand returns meridian explain, which explains a DNS answer or a configuration field.
func explainCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var from, source, draft string
	var assume []string
	var w *cmdutil.Watcher
	c := &cobra.Command{
		Use:   "explain NAME [TYPE] | FIELD",
		Short: "Explain a DNS answer or a configuration field",
		Long: `Show the answer a client gets and why: its location, the distances, the servers' health, the
share of each answer and the steering decisions. --verbose adds the coordinates and their
source, each branch's path in the configuration, the ECS scope and the state's index.

--client takes any of these:
  91.10.0.1, 91.10.0.0/24    an address, or a prefix as in EDNS Client Subnet
  city/Paris, city/FR/Paris  a city, with an optional country code
  country/DE, Germany        a country, by its code or English name
  AS64500, asn/64500         an AS number

A service with the key inside answers by the address that the query comes from. Give that
address as --source; --client is then the client subnet that it sends. Without --source,
an address in --client counts as the source, and a network gets the outside answer.

To ask "what if", use --assume to simulate an outage, a recovery or a drain, or --draft to
try a document. Neither changes anything.
--assume also takes force-up:TARGET, force-down:TARGET and share:TARGET=PERCENT. A server
without a monitor keeps its clients under down:, as it would in a real failure.

Given a field such as pool.endpoints.weight, explain shows its type, unit, range, default,
example and subfields. This works offline. If a DNS name looks like a field, add a
trailing dot (pool.), a record type, --client, --assume or --draft.`,
		Example: `  meridian explain www.example.com A --client 91.10.0.1
  meridian explain www.example.com AAAA --client 2001:db8::/48
  meridian explain www.example.com --client 91.10.0.1 --assume down:eu-central
  meridian explain www.example.com --client country/DE --draft new.yaml
  meridian explain www.example.com --source 10.0.0.53
  meridian explain pool.endpoints.weight`,
		Args: cmdutil.NameAndTypeArgs, ValidArgsFunction: completeExplain(g),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 && from == "" && source == "" && draft == "" && len(assume) == 0 {
				if s, isRequired, ok, err := lookupField(args[0]); ok || err != nil {
					if err == nil {
						err = printFieldDoc(g, cmd.OutOrStdout(), args[0], s, isRequired)
					}
					return err
				}
				if hint := mistypedFieldHint(args[0]); hint != "" {
					fmt.Fprintln(cmd.ErrOrStderr(), "note:", hint)
				}
			}

			if draft == "-" && w.Every != "" {
				return errors.New("--watch cannot reread a draft from standard input on each refresh; save the proposed configuration to a file and pass that file to --draft")
			}
			return w.Run(cmd, g, func() error { return explainAnswer(cmd, g, args, from, source, draft, assume) })
		},
	}

	w = cmdutil.AddWatchFlag(c)
	c.Flags().StringVar(&from, "client", "", "address, prefix, city/Paris, country/DE or AS64500 (default: your address as the node sees it)")
	c.Flags().StringVar(&source, "source", "", "address that the query comes from, which selects a service's inside or outside answer")
	c.Flags().StringVar(&draft, "draft", "", "answer as if this YAML or JSON document were applied (- for standard input)")
	c.Flags().StringArrayVar(&assume, "assume", nil, "simulate down:TARGET, up:TARGET, failing:TARGET=PERCENT or drain:TARGET (repeatable)")
	_ = c.RegisterFlagCompletionFunc("assume", completeAssume(g)) // fails only for an unknown flag
	_ = c.MarkFlagFilename("draft", "yaml", "yml", "json")
	return c
}

// explainAnswer asks the API to explain the answer to a query, optionally under a draft document, and prints the
// explanation.
func explainAnswer(cmd *cobra.Command, g *cmdutil.GlobalFlags, args []string, from, source, draft string, assume []string) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	assume = slices.Clone(assume) // a watch resolves the names anew
	if err := g.ResolveClauses(cmd.Context(), assume, cmdutil.Assumptions); err != nil {
		return err
	}

	params := &api.ExplainParams{Name: args[0], Type: "A", Client: from, Source: source, Assume: assume}
	if len(args) > 1 {
		params.Type = args[1]
	}

	media := "application/json"
	switch {
	case g.Output == "table" && g.Verbose:
		media = "text/plain"
	case g.Output == "table":
		media = "text/plain; detail=low"
	}

	call := func() (*http.Response, error) {
		return conn.Explain(cmd.Context(), params, cmdutil.WithHeader("Accept", media))
	}
	if draft != "" {
		text, err := cmdutil.ReadText(cmd, draft)
		if err != nil {
			return err
		}
		call = func() (*http.Response, error) {
			p := api.ExplainDraftParams(*params)
			return conn.ExplainDraftWithBody(cmd.Context(), &p, "application/yaml", bytes.NewReader(text), cmdutil.WithHeader("Accept", media))
		}
	}

	r, err := cmdutil.ReadResponse(call())
	if err != nil {
		return err
	}

	done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body)
	if !done && err == nil {
		_, err = cmd.OutOrStdout().Write(r.Body)
	}
	return err
}

// completeExplain completes the arguments of explain: a service name or configuration field path, then a record type.
func completeExplain(g *cmdutil.GlobalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 1 {
			return cmdutil.FilterByPrefix([]string{"A", "AAAA", "CNAME", "HTTPS", "MX", "NS", "SOA", "SRV", "SVCB", "TXT"}, strings.ToUpper(prefix)), cobra.ShellCompDirectiveNoFileComp
		}
		if len(args) > 1 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}

		names := cmdutil.FilterByPrefix(g.Completions(cmd.Context(), kindNames("services")), prefix)
		all, err := loadSchemas()
		if err != nil {
			return names, cobra.ShellCompDirectiveNoFileComp
		}

		path, children := "", rootFields(all)
		if parent, _, found := strings.CutLast(prefix, "."); found {
			path = parent + "."
			at, _, ok, _ := lookupField(parent)
			if !ok {
				return names, cobra.ShellCompDirectiveNoFileComp
			}
			children = at.fields(all)
		}

		for _, p := range children {
			what, _, _ := strings.Cut(p.resolve(all).Description, "\n")
			names = append(names, path+p.name+"\t"+what)
		}
		return cmdutil.FilterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}

// completeAssume completes the ACTION:TARGET value of explain --assume.
func completeAssume(g *cmdutil.GlobalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		what, _, ok := strings.Cut(prefix, ":")
		if !ok {
			return cmdutil.FilterByPrefix([]string{"down:", "up:", "failing:", "drain:", "force-up:", "force-down:", "share:"}, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		names := g.Completions(cmd.Context(), cmdutil.TargetNames)
		for i := range names {
			names[i] = what + ":" + names[i]
		}
		return cmdutil.FilterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp
	}
}
