package zonecmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/zones/keyfile"
	"github.com/meridian-gtm/meridian/web/api"
)

func zoneKeyImportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var settings signingPolicyFlags
	var secret cmdutil.PassphraseSource
	var ksks, zsks []string
	w := &signingWrite{g: g}
	c := &cobra.Command{
		Use:   "import ZONE FILE...",
		Short: "Sign a zone with its existing private keys",
		Long: `Sign an unsigned zone with the keys it already has, so that its DS record stays valid.
Import all keys in use together: the .key and .private files of BIND or CoreDNS, Knot DNS's
PEM files, the output of PowerDNS's pdnsutil export-zone-key, or a backup from meridian zone
key export. Stop rollovers at the old signer first.
If the zone has DNSKEY records, the key files must be among them.

For a zone that Meridian already signs, this only restores keys that are still in use.`,
		Example: `  meridian zone key import example.com Kexample.com.+013+*.key
  meridian zone key import example.com --ksk 5f1c.pem --zsk 90ab.pem
  meridian zone key import example.com example.com.keys --passphrase-file passphrase`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || len(args)+len(ksks)+len(zsks) < 2 {
				return zoneAndOneArg("at least one key FILE")(cmd, args)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			var in api.KeyImport
			if in.Files, err = readKeyFiles(cmd, map[string][]string{"": args[1:], "ksk": ksks, "zsk": zsks}); err != nil {
				return err
			}

			if w.dryRun.Enabled { // the request is printed
				for i := range in.Files {
					in.Files[i].Content = "(hidden)"
				}
			} else if in.Passphrase, err = secret.Read(cmd); err != nil {
				return err
			}

			return w.send(cmd, args[0], func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				var params api.ImportZoneKeysParams
				if in.Policy, params.IfMatch, err = settings.mergedPolicy(cmd, conn, args[0]); err != nil {
					return nil, err
				}
				conn.ExtendTimeout(ctx, time.Minute)
				return conn.ImportZoneKeys(ctx, args[0], &params, in)
			})
		},
	}

	settings.addFlags(c)
	secret.AddFileFlag(c)
	c.Flags().BoolVar(&secret.Prompt, "passphrase", false, "prompt for the backup's passphrase")
	c.Flags().StringArrayVar(&ksks, "ksk", nil, "file of a KSK or combined key, if the zone has no DNSKEY record for it")
	c.Flags().StringArrayVar(&zsks, "zsk", nil, "file of a ZSK, if the zone has no DNSKEY record for it")
	return w.addFlags(c)
}

// maxKeyFileSize is the API's limit on a whole import, in bytes.
const maxKeyFileSize = 64 << 10

// readKeyFiles reads the key files named for each role: "ksk", "zsk", or "" if unspecified.
func readKeyFiles(cmd *cobra.Command, byRole map[string][]string) (files []api.KeyFile, _ error) {
	for _, role := range slices.Sorted(maps.Keys(byRole)) {
		for _, name := range expandBINDKeyFiles(byRole[role]) {
			if info, err := os.Stat(name); err == nil && (info.IsDir() || info.Size() > maxKeyFileSize) {
				return nil, fmt.Errorf("%s is not a key file; name the K*.private or *.pem files of the zone's active keys", name)
			}
			text, err := cmdutil.ReadText(cmd, name)
			if err != nil {
				return nil, err
			}
			files = append(files, api.KeyFile{Name: name, Content: string(text), Role: role})
		}
	}

	return files, nil
}

// expandBINDKeyFiles replaces any file of a BIND key, or its base name, with its .private file and any .key file.
func expandBINDKeyFiles(names []string) (list []string) {
	for _, name := range names {
		base := name
		if extension := filepath.Ext(name); slices.Contains([]string{".key", ".private", ".state"}, extension) {
			base = strings.TrimSuffix(name, extension)
		}
		if _, err := os.Stat(base + ".private"); err != nil {
			list = append(list, name)
			continue
		}

		list = append(list, base+".private")
		if _, err := os.Stat(base + ".key"); !errors.Is(err, fs.ErrNotExist) {
			list = append(list, base+".key")
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

func zoneKeyExportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var secret cmdutil.PassphraseSource
	var format string
	c := &cobra.Command{
		Use:   "export ZONE FILE|DIRECTORY",
		Short: "Back up a zone's private keys, or hand them to another server",
		Long: `Write a zone's keys to FILE, encrypted under a passphrase. Use - for standard output.
Restore them with meridian zone key import, and export again after each rollover.

--format bind writes unencrypted .key and .private files into DIRECTORY. BIND reads them
as they are, and Knot DNS with keymgr import-bind. A combined key also gets a .state file,
which BIND needs, and Knot DNS needs keymgr ZONE set TAG zsk=yes for it.
Existing files are never overwritten.`,
		Example: `  meridian zone key export example.com example.com.keys --passphrase-file passphrase
  meridian zone key export example.com keys --format bind`,
		Args: zoneAndOneArg("a FILE or DIRECTORY"), ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			conn.ExtendTimeout(cmd.Context(), time.Minute)
			var files map[string][]byte
			switch strings.ToLower(format) {
			case "backup":
				files, err = exportKeyBackup(cmd, conn, args[0], args[1], secret)
			case "bind":
				files, err = exportBINDKeys(cmd.Context(), conn, args[0], args[1])
			default:
				err = fmt.Errorf("--format must be backup or bind, not %q", format)
			}

			if err != nil {
				return err
			}
			return writeKeyFiles(cmd, g, files)
		},
	}

	secret.AddFileFlag(c)
	c.Flags().BoolVar(&secret.Prompt, "passphrase", false, "prompt for a passphrase")
	c.Flags().StringVar(&format, "format", "backup", "backup (encrypted) or bind (unencrypted)")
	return c
}

// exportKeyBackup fetches a zone's keys, encrypted under the passphrase, and returns them as the content of file.
func exportKeyBackup(cmd *cobra.Command, conn *cmdutil.Connection, zone, file string, secret cmdutil.PassphraseSource) (map[string][]byte, error) {
	text, err := secret.Read(cmd)
	if err != nil {
		return nil, err
	}
	if text == "" {
		return nil, errors.New("a key backup needs a passphrase: use --passphrase, --passphrase-file or " + cmdutil.PassphraseVariable)
	}

	r, err := cmdutil.ReadResponse(conn.ExportZoneKeys(cmd.Context(), zone, api.KeyExport{Passphrase: text}))
	if err != nil {
		return nil, err
	}
	return map[string][]byte{file: r.Body}, nil
}

// exportBINDKeys returns a zone's keys as BIND key files by path, and creates their directory. It fetches a backup
// under a throwaway passphrase and decrypts it locally.
func exportBINDKeys(ctx context.Context, conn *cmdutil.Connection, zone, dir string) (map[string][]byte, error) {
	status, _, err := cmdutil.Decode[api.Dnssec](cmdutil.ReadResponse(conn.GetDnssec(ctx, zone)))
	switch {
	case err != nil:
		return nil, err
	case dir == "-":
		return nil, errors.New("--format bind writes several files; give a directory")
	case slices.ContainsFunc(status.Keys, func(k api.ZoneKey) bool { return k.Retiring }):
		return nil, fmt.Errorf("zone %s is in a rollover (its DNSSEC keys are being replaced), which another server cannot continue safely; export the keys after the rollover ends (meridian zone status shows its progress)", zone)
	}

	secret := rand.Text()
	file, r, err := cmdutil.Decode[backup.ZoneKeys](cmdutil.ReadResponse(conn.ExportZoneKeys(ctx, zone, api.KeyExport{Passphrase: secret})))
	if err != nil {
		return nil, err
	}

	pairs, err := backup.UnlockZoneKeys(file.Zone, r.Body, secret)
	if err != nil {
		return nil, err
	}
	if len(pairs) != len(status.Keys) {
		return nil, apierr.Errorf(apierr.Conflict, "the keys of zone %s changed during the export; try again", zone)
	}

	files := map[string][]byte{}
	for i, pair := range pairs {
		base, public, private, err := keyfile.WriteBIND(file.Zone, pair, status.Keys[i].CreatedAt)
		if err != nil {
			return nil, err
		}

		files[filepath.Join(dir, base+".key")] = public
		files[filepath.Join(dir, base+".private")] = private
		if status.Keys[i].Role == string(zonesign.KeyCombined) {
			if files[filepath.Join(dir, base+".state")], err = keyfile.WriteCombinedState(pair, status.Keys[i].CreatedAt); err != nil {
				return nil, err
			}
		}
	}

	return files, os.MkdirAll(dir, 0o700)
}

// writeKeyFiles writes all of the files or none.
func writeKeyFiles(cmd *cobra.Command, g *cmdutil.GlobalFlags, files map[string][]byte) error {
	out := cmd.OutOrStdout()
	if text, ok := files["-"]; ok {
		_, err := cmdutil.UnescapedWriter(out).Write(text)
		return err
	}

	names := slices.Sorted(maps.Keys(files))
	for i, name := range names {
		if err := createPrivateFile(name, files[name]); err != nil {
			for _, written := range names[:i] {
				os.Remove(written)
			}
			return err
		}
	}

	if done, err := g.PrintStructuredValue(out, map[string]any{"files": names}); done || err != nil {
		return err
	}

	for _, name := range names {
		fmt.Fprintf(out, "Wrote %s\n", name)
	}
	return nil
}

// createPrivateFile writes a new file with mode 0600. It fails if the file exists.
func createPrivateFile(name string, text []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists; remove it or choose another name", name)
	} else if err != nil {
		return err
	}

	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		os.Remove(name)
	}
	return err
}
