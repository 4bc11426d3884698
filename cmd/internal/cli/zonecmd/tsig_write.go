package zonecmd

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/web/api"
)

// tsigFormats holds the key file templates for other programs, by --format value.
var tsigFormats = map[string]string{
	"bind":    "key \"{name}\" {\n\talgorithm {algorithm};\n\tsecret \"{secret}\";\n};\n",
	"knot":    "key:\n  - id: {name}\n    algorithm: {algorithm}\n    secret: {secret}\n",
	"nsd":     "key:\n  name: \"{name}\"\n  algorithm: {algorithm}\n  secret: \"{secret}\"\n",
	"certbot": "dns_rfc2136_name = {name}.\ndns_rfc2136_algorithm = {ALGORITHM}\ndns_rfc2136_secret = {secret}\n",
	"lego":    "export RFC2136_TSIG_KEY={name}.\nexport RFC2136_TSIG_ALGORITHM={algorithm}.\nexport RFC2136_TSIG_SECRET={secret}\n",
	"line":    "{algorithm}:{name}:{secret}\n",
	"secret":  "{secret}\n",
}

// tsigWrite holds the flags of a command that stores a TSIG secret: create, import or roll.
type tsigWrite struct {
	g      *cmdutil.GlobalFlags
	dryRun *cmdutil.DryRunner
	format string
}

// newTSIGWrite adds the reason and dry-run flags to c and returns a tsigWrite that uses them.
func newTSIGWrite(c *cobra.Command, g *cmdutil.GlobalFlags) *tsigWrite {
	cmdutil.AddReasonFlag(c, g)
	return &tsigWrite{g: g, dryRun: cmdutil.AddDryRunFlag(c), format: "bind"}
}

func (w *tsigWrite) addFormatFlag(c *cobra.Command) {
	c.Flags().StringVar(&w.format, "format", w.format, "bind (also nsupdate -k), knot, nsd, certbot, lego, line (knsupdate -k) or secret")
	formats := cobra.FixedCompletions(slices.Sorted(maps.Keys(tsigFormats)), cobra.ShellCompDirectiveNoFileComp)
	_ = c.RegisterFlagCompletionFunc("format", formats) // fails only for an unknown flag
}

// run stores the secret, or has the cluster generate one if it is "". Only a generated secret is printed, to standard
// output. done is the closing message, with %[1]s for the key's name.
func (w *tsigWrite) run(cmd *cobra.Command, secret, done string, send func(conn *cmdutil.Connection, secret string) (*http.Response, error)) error {
	if tsigFormats[w.format] == "" {
		return fmt.Errorf("--format %q is not one of %s", w.format, strings.Join(slices.Sorted(maps.Keys(tsigFormats)), ", "))
	}

	conn, err := w.g.Connect()
	if err != nil {
		return err
	}
	if w.dryRun.Enabled && secret != "" {
		secret = cmdutil.SecretPlaceholder
	}

	call := func() (*http.Response, error) { return send(conn, secret) }
	if done, err := w.dryRun.Preview(cmd, w.g, conn, call); done || err != nil {
		return err
	}

	created, r, err := cmdutil.Decode[api.TSIGKeyMade](cmdutil.ReadResponse(call()))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := w.g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	if created.Secret != "" {
		fields := strings.NewReplacer(
			"{name}", created.Name, "{algorithm}", created.Algorithm, "{ALGORITHM}", strings.ToUpper(created.Algorithm), "{secret}", created.Secret)
		if _, err := fields.WriteString(out, tsigFormats[w.format]); err != nil {
			return fmt.Errorf("the secret was stored but could not be written out, and cannot be shown again, so roll the key (meridian tsig roll) to get a new one: %w", err)
		}

		out = cmd.ErrOrStderr()
		done = strings.Replace(done, "\n", " Save the secret now: it will not be shown again.\n", 1)
	}

	cmdutil.PrintWarnings(out, created.Written.Warnings)
	fmt.Fprintf(out, done, created.Name)
	return nil
}

func (w *tsigWrite) createKey(cmd *cobra.Command, key api.TSIGKeyWrite) error {
	const done = "Created TSIG key %[1]s.\nUndo: meridian tsig delete %[1]s\n"
	return w.run(cmd, key.Secret, done, func(conn *cmdutil.Connection, secret string) (*http.Response, error) {
		key.Secret = secret
		return conn.CreateTSIGKey(cmd.Context(), nil, key)
	})
}

// addTSIGKeyFlags adds the flags that describe a new key, and returns the request that they fill.
func addTSIGKeyFlags(c *cobra.Command) *api.TSIGKeyWrite {
	key := new(api.TSIGKeyWrite)
	addTSIGPermissionFlags(c, key)
	c.Flags().StringVar(&key.Algorithm, "algorithm", tsigkey.DefaultAlgorithm, "hmac-sha256, -sha384, -sha512, -sha224, -sha1 or -md5")
	return key
}

func tsigCreateCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a TSIG key",
		Long:  "Create a TSIG key. Its secret is printed only once, and stored encrypted.\nRun umask 077 before you save it to a file.\n\n" + grantHelp,
		Example: `  meridian tsig create transfer > transfer.key
  meridian tsig create dhcp --grant '*.dyn.example.com A,AAAA,DHCID' > dhcp.key
  meridian tsig create certbot --grant acme:example.com --format certbot > rfc2136.ini`,
		Args: cmdutil.ExactlyOneArg("NAME", "such as certbot"),
	}

	w, key := newTSIGWrite(c, g), addTSIGKeyFlags(c)
	w.addFormatFlag(c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		key.Name = args[0]
		return w.createKey(cmd, *key)
	}
	return c
}

func tsigImportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var keyFile, secretFile string
	c := &cobra.Command{
		Use:   "import [NAME]",
		Short: "Import a TSIG key that a peer already has",
		Long: `Import a key from a BIND, Knot DNS or NSD file, or from its base64 secret. The name and
algorithm must be the same on both sides. If a file has several keys, NAME picks one.

` + grantHelp,
		Example: "  meridian tsig import --key-file /etc/bind/transfer.key\n  meridian tsig import transfer --algorithm hmac-sha512 < secret.txt",
		Args:    cobra.MaximumNArgs(1),
	}

	w, key := newTSIGWrite(c, g), addTSIGKeyFlags(c)
	c.Flags().StringVar(&keyFile, "key-file", "", "read the name, algorithm and secret from this file (- for standard input)")
	c.Flags().StringVar(&secretFile, "secret-file", "-", "read the base64 secret from this file (- for standard input)")
	c.MarkFlagsMutuallyExclusive("key-file", "secret-file")
	c.MarkFlagsMutuallyExclusive("key-file", "algorithm")

	c.RunE = func(cmd *cobra.Command, args []string) (err error) {
		key.Name = cmp.Or(args...)
		switch {
		case keyFile != "":
			var text []byte
			if text, err = cmdutil.ReadText(cmd, keyFile); err == nil {
				err = parseTSIGKeyFile(string(text), key)
			}
		case key.Name == "":
			err = errors.New("give the key's NAME, or --key-file")
		default:
			key.Secret, err = readTSIGSecret(cmd, secretFile)
		}

		if err != nil {
			return err
		}
		return w.createKey(cmd, *key)
	}
	return c
}

func tsigRollCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "roll NAME",
		Short: "Give a key a new secret, and keep the old one valid",
		Long: `Give a key a new secret, which is printed only once. Both secrets work until you run
meridian tsig retire, so you can move clients and peers over one at a time.`,
		Example:           "  meridian tsig roll transfer > transfer.key\n  meridian tsig roll transfer --secret-file from-the-peer.txt",
		Args:              cmdutil.ExactlyOneArg("NAME", "from meridian tsig list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, tsigNames),
	}

	w := newTSIGWrite(c, g)
	w.addFormatFlag(c)
	c.Flags().StringVar(&file, "secret-file", "", "use the base64 secret in this file (- for standard input)")

	c.RunE = func(cmd *cobra.Command, args []string) (err error) {
		var secret string
		if file != "" {
			if secret, err = readTSIGSecret(cmd, file); err != nil {
				return err
			}
		}

		const done = "Rolled TSIG key %[1]s.\nThe old secret works until you run: meridian tsig retire %[1]s\n"
		return w.run(cmd, secret, done, func(conn *cmdutil.Connection, secret string) (*http.Response, error) {
			return conn.RollTSIGKey(cmd.Context(), args[0], nil, api.TSIGKeyRoll{Secret: secret})
		})
	}
	return c
}

// readTSIGSecret reads a bare secret. It rejects an empty one, which would make the cluster generate its own.
func readTSIGSecret(cmd *cobra.Command, file string) (string, error) {
	secret, err := cmdutil.ReadSecretValue(cmd, file)
	switch {
	case errors.Is(err, cmdutil.ErrEmptySecret), err == nil && strings.TrimSpace(secret) == "":
		err = errors.New("the secret is empty; give it on standard input or with --secret-file")
	case strings.ContainsAny(secret, "{:"):
		err = errors.New("this looks like a key file, but only the TSIG secret is expected here; give only its base64 secret")
	}

	if err != nil && cmd.Flags().Lookup("key-file") != nil {
		err = fmt.Errorf("%w (for a whole key file, use --key-file)", err)
	}
	return secret, err
}

// keyLine matches ALGORITHM:NAME:SECRET, the key file of knsupdate and kdig.
var keyLine = regexp.MustCompile(`(?im)^\s*(hmac-[^:\s]+):([^:\s]+):(\S+)`)

// keyFileWord matches a field of a key with its value, the heading "key:" of NSD and Knot DNS, or text to skip. A
// secret may contain //, so fields come first.
var keyFileWord = regexp.MustCompile(`(?s)\b(key\s|id:|name:|algorithm:?|secret:?)\s*("[^"]*"|[^\s;{]+)|\b(key):|"[^"]*"|/\*.*?\*/|(?:#|//)[^\n]*`)

// parseTSIGKeyFile fills in key from a nameserver's configuration. It picks the key with key.Name, or the only key if
// the name is empty.
func parseTSIGKeyFile(text string, key *api.TSIGKeyWrite) error {
	found := []api.TSIGKeyWrite{{}}
	text = keyLine.ReplaceAllString(text, "\nid: $2 algorithm: $1 secret: $3")
	unnamed := false // the last key began with a heading, and its name may come after its other fields
	for _, m := range keyFileWord.FindAllStringSubmatch(text, -1) {
		if strings.Count(m[2], `"`) == 1 {
			return errors.New("the file has an unclosed quote; check that it was copied whole")
		}

		last, value := &found[len(found)-1], strings.Trim(m[2], `"'`)
		switch strings.TrimRight(m[1], ": \t\r\n") {
		case "":
			if m[3] == "key" {
				found, unnamed = append(found, api.TSIGKeyWrite{}), true
			}
		case "key", "id", "name":
			if !unnamed {
				found = append(found, api.TSIGKeyWrite{})
			}
			found[len(found)-1].Name, unnamed = strings.TrimSuffix(value, "."), false
		case "algorithm":
			last.Algorithm = value
		case "secret":
			last.Secret = value
		}
	}

	found = slices.DeleteFunc(found[1:], func(k api.TSIGKeyWrite) bool {
		return k.Secret == "" || k.Name == "" || (key.Name != "" && !strings.EqualFold(k.Name, strings.TrimSuffix(key.Name, ".")))
	})
	switch {
	case len(found) > 1:
		return fmt.Errorf("the file has %d keys; name the one to import, such as %s", len(found), found[0].Name)
	case len(found) == 0:
		return fmt.Errorf("the file has no %s in the format of BIND, Knot DNS or NSD; for a bare secret, use --secret-file", strings.TrimSpace("key "+key.Name))
	}

	key.Name = found[0].Name
	key.Algorithm = found[0].Algorithm
	key.Secret = found[0].Secret
	return nil
}
