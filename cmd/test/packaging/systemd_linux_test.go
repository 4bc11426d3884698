package packaging

import (
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// buildPrevious leaves the packages of the previous release, with its own unit and scripts, in $DIR/previous.
const buildPrevious = `
PATH=$PWD/bin/tools:$PATH
mkdir $DIR/previous-src
git archive $OLD | tar -x -C $DIR/previous-src
cd $DIR/previous-src
go run ./deploy/release -version 0.0.1 -arches $ARCH -out $DIR/previous
`

const (
	saveConfig    = "cp /etc/meridian/node.yaml /root/sound.yaml; "
	restoreConfig = "cat /root/sound.yaml >/etc/meridian/node.yaml; "
	mistype       = "echo 'probing: {alow: [10.0.0.0/8]}' >>/etc/meridian/node.yaml; "

	// failReload tells a failure from the wait for systemd's own time limit.
	failReload = "timeout 60 systemctl reload meridian || echo status=$?.; journalctl --sync; journalctl -u meridian -p err -n 5; "
)

// installAndServe installs the deb in a directory under /mnt, and starts a node with a zone.
func (d *debian) installAndServe(dir string) {
	blocks := shellBlocks(d.t, "docs/operate/install.md", "Packages")
	d.expect("cd /mnt/"+dir+"\n"+blocks[0]+"\n"+blocks[1]+"\n"+saveConfig, mailAddress)
}

// expectAll runs a script, which must succeed and print all of want.
func (d *debian) expectAll(script string, want ...string) {
	d.t.Helper()
	out, err := d.shell("set +x; " + script).CombinedOutput()
	for _, text := range want {
		if err != nil || !strings.Contains(string(out), text) {
			d.t.Fatalf("%s: %v, want %q in:\n%s", script, err, text, out)
		}
	}
}

// awaitCheck waits until cluster check prints want.
func (d *debian) awaitCheck(want string) {
	d.t.Helper()
	harness.Eventually(d.t, time.Minute, "cluster check says "+want, func() error {
		if out, _ := d.shell("meridian cluster check").Output(); !strings.Contains(string(out), want) {
			return fmt.Errorf("it says:\n%s", out)
		}
		return nil
	})
}

// failedReloads breaks a reload in each of its stages, and then an upgrade.
func failedReloads(d *debian) {
	d.installAndServe("1.0.0")

	d.withoutLoss(func() {
		d.expectAll(mistype+failReload, "status=1.", "The reload failed", `unknown key "alow"`)
		d.awaitCheck("could not start again")
		d.expectAll("journalctl -u meridian -p warning..warning -o cat", "the configuration file cannot be used")
		d.expect(`! journalctl -u meridian -p warning -o cat | grep 'level=INFO\|^<'`, "")

		d.t.Log("the new process fails only after the old one has made way")
		d.expect(restoreConfig+`sed -i 's/127.0.0.1:7300/192.0.2.1:7300/' /etc/meridian/node.yaml`, "")
		d.awaitCheck("cannot assign requested address")
		d.expectAll(failReload, "status=1.", "cannot listen on the cluster port")
		d.expect(restoreConfig+awaitReady, "")

		d.t.Log("the binary does not run")
		d.expectAll("mv /usr/bin/meridian /root; cp /bin/false /usr/bin/meridian; "+failReload+"mv /root/meridian /usr/bin",
			"status=1.", "cannot ask the new binary")

		d.failUpgrade("1.0.0")
	})
}

// failUpgrade upgrades with a typing error in node.yaml, and then corrects that.
func (d *debian) failUpgrade(running string) {
	d.expectAll(mistype+"timeout 80 apt-get install -y /mnt/1.0.1/*.deb", `unknown key "alow"`, "old version is still running")
	d.expect(mainProcess+"/exe version", running)

	d.expect(restoreConfig+"systemctl reload meridian; "+mainProcess+"/exe version", "1.0.1")
	d.awaitCheck("No problems found")
}

// failedUpgradeFromRelease has the previous release meet the current package.
func failedUpgradeFromRelease(d *debian) {
	d.installAndServe("previous")
	d.withoutLoss(func() { d.failUpgrade("0.0.1") })
}

// restrictedSettings gives the node paths that exist, but that the unit keeps from it.
const restrictedSettings = `
install -d -o meridian /srv/backups /home/ops
install /bin/true /home/ops/check
install /bin/true /tmp/check
cat >>/etc/meridian/node.yaml <<END
backup: {dir: /srv/backups}
probing: {exec: {home: /home/ops/check, tmp: /tmp/check}}
END
systemctl reload meridian
`

// liftRestrictions adds the drop-in that the errors name.
const liftRestrictions = `
mkdir /etc/systemd/system/meridian.service.d
cat >/etc/systemd/system/meridian.service.d/override.conf <<END
[Service]
ReadWritePaths=/srv/backups
ProtectHome=tmpfs
BindReadOnlyPaths=/home/ops/check
BindReadOnlyPaths=/tmp/check
ProtectClock=no
SystemCallFilter=adjtimex clock_adjtime
END
systemctl daemon-reload
systemctl restart meridian
`

// sandboxExplainsItself checks that the node names each restriction that it meets, and that its advice works.
func sandboxExplainsItself(d *debian) {
	const ownLog = "journalctl --sync; journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID meridian)"

	d.installAndServe("1.0.0")
	d.expectAll(ownLog, "ProtectClock=no and SystemCallFilter=adjtimex clock_adjtime")
	d.expectAll("sed -i 's,^api:,&\\n  tls: {cert: /root/c.pem\\, key: /root/k.pem},' /etc/meridian/node.yaml; "+failReload+restoreConfig,
		"status=1.", "ProtectHome=yes hides /root/c.pem")

	d.expect(restrictedSettings, "")
	d.awaitCheck("ReadWritePaths=/srv/backups")
	d.awaitCheck("ProtectHome=tmpfs and BindReadOnlyPaths=/home/ops/check")
	d.awaitCheck("BindReadOnlyPaths=/tmp/check")

	d.expect(liftRestrictions+awaitReady, "")
	harness.Eventually(d.t, time.Minute, "a backup is written", func() error { return d.shell("ls /srv/backups/*.backup").Run() })
	d.awaitCheck("No problems found")
	d.expect(ownLog+" >/root/log; ! grep ProtectClock /root/log", "")
}
