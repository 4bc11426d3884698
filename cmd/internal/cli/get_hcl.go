package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/externaldns"
	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

const hclHeader = `# Written by meridian get config -o hcl. The first apply imports these objects and changes only their owner.
# Tokens and the values of secrets and TSIG keys are not included.
`

// hclProvider is the provider block of an export.
const hclProvider = `
provider "meridian" {
  # Without an owner, meridian apply --prune would delete the imported objects.
  claim_imported = true
}
`

// printConfigHCL prints the cluster as resource and import blocks.
func printConfigHCL(cmd *cobra.Command, g cmdutil.GlobalFlags) error {
	g.Output = "json" // so that the responses' text is not escaped for a terminal
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	e := &hclExport{conn: conn, foreign: map[string]int{}}
	for _, step := range []func(context.Context) error{e.addCredentials, e.addObjects, e.addZones} {
		if err := step(cmd.Context()); err != nil {
			return err
		}
	}

	for _, owner := range slices.Sorted(maps.Keys(e.foreign)) {
		e.notes = append(e.notes, fmt.Sprintf("# Left out: %s managed by %s.\n", cmdutil.CountText(e.foreign[owner], "object"), tfconfig.Quote(owner)))
	}

	_, err = io.WriteString(cmdutil.UnescapedWriter(cmd.OutOrStdout()), hclHeader+strings.Join(e.notes, "")+"\n"+tfconfig.Preamble+hclProvider+tfconfig.Write(e.blocks))
	return err
}

// hclExport collects the blocks for a cluster.
type hclExport struct {
	conn    *cmdutil.Connection
	blocks  []tfconfig.Block
	notes   []string       // comments on what is left out
	foreign map[string]int // the number of objects of each other owner
}

// get decodes the response at the path made of the given segments.
func (e *hclExport) get(ctx context.Context, into any, path ...string) error {
	r, err := cmdutil.ReadResponse(e.conn.Get(ctx, path...))
	if err != nil {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(r.Body))
	d.UseNumber()
	return d.Decode(into)
}

// add adds the block for an object, unless another owner manages it.
func (e *hclExport) add(r *tfconfig.Resource, o tfconfig.Owned) error {
	if owner := strings.TrimSuffix(o.Owner, tfconfig.EndpointOwnerSuffix); owner != "" && owner != tfconfig.DefaultOwner {
		e.foreign[owner]++
		return nil
	}

	object, err := r.Canonical(o.Object)
	if err != nil {
		return fmt.Errorf("cannot write %s %s as Terraform configuration (the node may run a newer version than this CLI): %w", r.Text, r.ID(o.Object), err)
	}

	e.blocks = append(e.blocks, tfconfig.Block{Resource: r, Object: object, Import: true})
	return nil
}

// addCredentials adds the secrets and TSIG keys, if the token may list them.
func (e *hclExport) addCredentials(ctx context.Context) error {
	var secrets api.SecretList
	var keys api.TSIGKeyList
	for _, list := range []struct {
		path, text string
		into       any
	}{{"secrets", "secrets", &secrets}, {"tsig-keys", "TSIG keys", &keys}} {
		if err := e.get(ctx, list.into, list.path); cmdutil.IsErrorKind(err, "forbidden") {
			e.notes = append(e.notes, "# Left out: the "+list.text+", which this token may not list.\n")
		} else if err != nil {
			return err
		}
	}

	for _, secret := range secrets.Items {
		if err := e.add(tfconfig.Find("secret"), tfconfig.Owned{Object: tfconfig.ObjectOf(secret)}); err != nil {
			return err
		}
	}

	for _, key := range keys.Items {
		if err := e.add(tfconfig.Find("tsig_key"), tfconfig.Owned{Object: tfconfig.TSIGKeyOf(key)}); err != nil {
			return err
		}
	}
	return nil
}

// addObjects adds the configuration document.
func (e *hclExport) addObjects(ctx context.Context) error {
	var config map[string][]tfconfig.Object
	if err := e.get(ctx, &config, "config"); err != nil {
		return err
	}

	var typed policy.Config
	if err := e.get(ctx, &typed, "config"); err != nil {
		return err
	}

	implied := externaldns.ImpliedOwners(&typed)
	for _, r := range tfconfig.Resources() {
		if r.Kind == nil {
			continue
		}

		for _, object := range config[r.Kind.List] {
			o := tfconfig.SplitOwner(object)
			o.Owner = cmp.Or(o.Owner, implied[r.Name+"/"+r.ID(o.Object)])
			if err := e.add(r, o); err != nil {
				return err
			}

			for _, endpoint := range o.Foreign {
				if err := e.add(tfconfig.Find("endpoint"), endpoint); err != nil {
					return err
				}
			}
		}
	}

	return nil
}

// addZones adds the zones and their records, except those that a primary supplies.
func (e *hclExport) addZones(ctx context.Context) error {
	var zones api.ZoneList
	if err := e.get(ctx, &zones, "zones"); err != nil {
		return err
	}

	for _, summary := range zones.Items {
		if summary.Secondary {
			continue
		}

		var zone api.Zone
		if err := e.get(ctx, &zone, "zones", summary.Name); err != nil {
			return err
		}

		apex := map[string]api.RRset{}
		others := slices.DeleteFunc(zone.Rrsets, func(set api.RRset) bool {
			if strings.TrimSuffix(set.Name, ".") == strings.TrimSuffix(zone.Name, ".") && (set.Type == "SOA" || set.Type == "NS") {
				apex[set.Type] = set
				return true
			}
			return false
		})

		object, _, err := tfconfig.ZoneOf(apex["SOA"], apex["NS"])
		if err == nil {
			err = e.add(tfconfig.Find("zone"), tfconfig.Owned{Object: object})
		}

		for i := 0; i < len(others) && err == nil; i++ {
			err = e.add(tfconfig.Find("record_set"), tfconfig.Owned{Object: tfconfig.RecordSetOf(zone.Name, others[i])})
		}

		if err != nil {
			return err
		}
	}

	return nil
}
