package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestGuessedReadsPrintWhatTheCommandDoes(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	wantOutput(t, addr, "drain web-eu --reason r", 0)

	for guessed, real := range map[string]string{
		"get servers": "server list", "get server": "server list", "servers": "server list", "list servers": "server list",
		"-o json server ls": "server list -o json", "get servers --service www.example.com": "server list --service www.example.com",
		"get endpoints --pool web-eu": "get health --pool web-eu", "get server 192.0.2.11": "get health 192.0.2.11",
		"get nodes": "cluster status", "node list": "cluster status", "cluster nodes": "cluster status",
		"get drills": "drill list", "get users": "user list", "get receivers": "notify list", "get tokens": "token list",
		"drain list": "get drains", "drains": "get drains", "force ls": "get controls", "load list": "get loads",
		"get incidents": "incidents", "incidents list": "incidents", "failover plans": "drill plans",
		"region list": "get regions", "pools": "get pools", "tokens list": "token list",
		"ls": "service list", "show us-east": "describe region/us-east", "describe pool web-eu": "describe pool/web-eu",
		"service www.example.com": "describe service/www.example.com", "server 192.0.2.11": "get health 192.0.2.11",
		"zone example.com": "get zones example.com", "server health": "server list", "cluster health": "cluster status",
		"server probe 192.0.2.11": "probe 192.0.2.11", "probe server b": "probe b", "ping b": "probe b",
		"service explain www.example.com --client country/US": "explain www.example.com --client country/US",
		"validate -f no-such-file":                            "check -f no-such-file",
	} {
		got, code := runLine(t, addr, guessed, "")
		if want, wantCode := runLine(t, addr, real, ""); got != want || code != wantCode {
			t.Errorf("%s exits with %d and prints\n%s\nwant %d and, as from %s,\n%s", guessed, code, got, wantCode, real, want)
		}
	}
}

func TestGuessedChangesOnlyNameTheCommand(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr, before := apiServer(t, node).URL, node.State().Index

	for guessed, want := range map[string]string{
		"notify remove pager":                  "meridian delete notification/pager",
		"user delete bob --reason left":        "meridian user remove bob",
		"delete user bob":                      "meridian user remove bob",
		"server delete 192.0.2.11 --yes":       "meridian server remove 192.0.2.11",
		"delete 192.0.2.11 --yes":              "meridian server remove 192.0.2.11",
		"token delete":                         "meridian token revoke NAME",
		"service remove www.example.com --yes": "meridian service delete www.example.com",
		"zone remove example.com www A --yes":  "meridian zone unset example.com NAME TYPE",
		"delete pool web-eu --yes":             "meridian delete pool/web-eu",
		"rm pool/web-eu --yes":                 "meridian delete pool/web-eu",
		"drain cancel us-east --reason r":      "meridian undrain us-east",
		"zones delete example.com --yes":       "meridian zone delete",
		"source delete x":                      "meridian source forget x",
		"status us-east":                       "meridian describe us-east",
		"drill leave-us":                       "meridian drill start leave-us",
		"failover leave-us --reason r":         "meridian failover start leave-us",
		"plan run leave-us":                    "meridian drill start leave-us",
		"run leave-us":                         "meridian failover start leave-us",
		"start drill leave-us":                 "meridian drill start leave-us",
		"failover resume d17":                  "meridian failover retry d17",
		"failback us-east":                     "meridian undrain us-east",
		"abort d17":                            "meridian drill abort d17",
		"server drain 192.0.2.11 --reason r":   "meridian drain 192.0.2.11 --reason TEXT",
		"region drain us-east --reason r":      "meridian drain region/us-east --reason TEXT",
		"drain region us-east --reason r":      "meridian drain region/us-east --reason TEXT",
		"pool undrain pool/web-eu":             "meridian undrain pool/web-eu",
		"server enable":                        "meridian undrain TARGET",
		"disable us-east":                      "meridian drain us-east",
		"simulate outage us-east":              "meridian drill start --outage us-east",
		"region force us-east --reason r":      "meridian force down region/us-east",
		"region force down us-east":            "meridian force down TARGET",
		"why us-east":                          "meridian describe us-east",
		"approve drill d17":                    "meridian drill approve ID",
		"check meridian.yaml":                  "meridian check -f meridian.yaml",
		"apply meridian.yaml":                  "meridian apply -f meridian.yaml",
		"server b":                             "meridian get health b",
		"drill strat":                          `unknown command "strat"`,
		"status --verbos":                      "unknown flag",
		"drain us-east --reasn r":              "unknown flag",
		"user remove":                          "needs exactly one NAME",
		"zone craete":                          `unknown command "craete"`,
		"residul":                              "residual",
	} {
		wantOutput(t, addr, guessed, 1, want)
	}

	if after := node.State().Index; after != before {
		t.Errorf("the guesses made %d changes, want none", after-before)
	}
}

func TestAVerbCanStillBeAName(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	pool := "pools: [{name: list, region: us-east, endpoints: [{name: x, address: 192.0.2.99}]}]"
	if out, code := runLine(t, addr, "apply -f - --yes", pool); code != 0 {
		t.Fatal(out)
	}

	wantOutput(t, addr, "drain list --reason r", 0, "Drained pool/list")
	wantOutput(t, addr, "get pool list", 0, "192.0.2.99")
	wantOutput(t, addr, "undrain list", 0, "pool/list")
}

func TestEveryGroupAnswersTheCommonVerbs(t *testing.T) {
	root := rootCommand()
	eachCommand(root, func(group *cobra.Command) {
		if !group.HasSubCommands() || !group.HasParent() || group.Name() == "import" { // which only converts files
			return
		}

		for _, word := range []string{"list", "ls", "show", "delete", "remove", "rm"} {
			args := append(strings.Fields(group.CommandPath())[1:], word)
			cmd, _, _ := root.Find(args)
			if cmd != group || (group.Name() == "audit" && verbs[word] == remove) { // nothing leaves the audit log
				continue
			}

			if meant := guessAt(cmd, args); meant == nil || (meant.advice == nil) != (verbs[word] == read) {
				t.Errorf("%v: got the guess %+v, want a read to run, or advice on a change", args, meant)
			}
		}
	})
}

func TestGuessesLeadToRealCommands(t *testing.T) {
	root := Command("v0.0.0", "", &cobra.Command{Use: "join", Run: func(*cobra.Command, []string) {}})
	all := append(slices.Clone(subjects), anySubject)
	for _, a := range actions {
		all = append(all, subject{show: a.read, update: a.advice})
	}
	for _, advice := range strayNames {
		all = append(all, subject{update: advice})
	}

	for _, s := range all {
		for i, lines := range []string{s.list, s.show, s.add, s.update, s.remove, s.end} {
			for line := range strings.Lines(lines) {
				line, _, _ = strings.Cut(line, "#")
				cmd, rest, err := root.Find(strings.Fields(line))
				if err != nil || !cmd.Runnable() || (cmd.HasSubCommands() && len(rest) > 0 && !strings.HasPrefix(rest[0], "--")) {
					t.Errorf("%q is not a command", line)
					continue
				}

				if i < 2 && cmd.Flag("dry-run") != nil {
					t.Errorf("%q would be run for a guess, but it changes something", line)
				}
				for _, word := range rest {
					if name, ok := strings.CutPrefix(word, "--"); ok && cmd.Flag(name) == nil && name != "help" && cmd.Name() != "join" {
						t.Errorf("%q has an unknown flag", line)
					}
				}
			}
		}
	}
}
