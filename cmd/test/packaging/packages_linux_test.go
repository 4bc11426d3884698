package packaging

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// buildPackages leaves two releases in $DIR/1.0.0 and $DIR/1.0.1.
const buildPackages = `
for version in 1.0.0 1.0.1; do
	PATH=$PWD/bin/tools:$PATH go run ./deploy/release -version $version -arches $ARCH -out $DIR/$version
done
`

// buildByHand leaves in $DIR/old.deb a package of the previous release with the unit for an installation by hand, which
// has a dynamic user.
const buildByHand = `
mkdir -p $DIR/src $DIR/old/DEBIAN $DIR/old/lib/systemd/system
git archive $OLD | tar -x -C $DIR/src
cd $DIR/src
CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o ../old/usr/bin/meridian ./cmd/meridian
sed s,/usr/local/bin,/usr/bin, deploy/systemd/meridian.service > ../old/lib/systemd/system/meridian.service
printf 'Package: meridian\nVersion: 0.0.0\nArchitecture: %s\nMaintainer: none\nDescription: old\n' $ARCH > ../old/DEBIAN/control
dpkg-deb -Znone --build ../old ../old.deb
`

// TestPackages needs a Debian mirror. To save time, set MERIDIAN_DEBIAN_ROOT to a tree made by the same debootstrap command.
func TestPackages(t *testing.T) {
	tier.Long(t, "builds the packages, and installs and boots Debian")

	if os.Geteuid() != 0 {
		t.Skip("this test needs root")
	}
	for _, tool := range []string{"debootstrap", "systemd-nspawn", "rpm", "skopeo", "umoci"} {
		harness.RequireProgram(t, tool)
	}

	dir := t.TempDir()
	hostShell(t, harness.Root, buildPackages, "DIR="+dir, "ARCH="+runtime.GOARCH)
	base := os.Getenv("MERIDIAN_DEBIAN_ROOT")
	if base == "" {
		base = t.TempDir()
		hostShell(t, base, "debootstrap --variant=minbase --include=systemd,dbus,curl,sudo,knot-dnsutils,bind9-dnsutils,iproute2,nginx,haproxy,caddy bookworm .")
		hostShell(t, base, "systemctl --root=. disable nginx haproxy caddy")
	}

	t.Run("deb", func(t *testing.T) { debLifeCycle(bootDebian(t, base, dir)) })
	t.Run("reload", func(t *testing.T) { failedReloads(bootDebian(t, base, dir)) })
	t.Run("sandbox", func(t *testing.T) { sandboxExplainsItself(bootDebian(t, base, dir)) })
	t.Run("previous", func(t *testing.T) {
		hostShell(t, harness.Root, buildPrevious, "DIR="+dir, "ARCH="+runtime.GOARCH, "OLD="+harness.PreviousCommit)
		failedUpgradeFromRelease(bootDebian(t, base, dir))
	})
	t.Run("init", func(t *testing.T) { initAndJoin(t, base, dir) })
	t.Run("backup", func(t *testing.T) {
		checkTotalLoss(t, func() installation { return installDeb(bootDebian(t, base, dir)) })
	})
	t.Run("sidecar", func(t *testing.T) { sidecarsUnderSystemd(t, base, dir) })
	t.Run("reboots", func(t *testing.T) { rebootsUnderLoad(t, base, dir) })
	t.Run("journal", func(t *testing.T) { journalAboveItsLimit(t, base, dir) })
	t.Run("by-hand", func(t *testing.T) {
		hostShell(t, harness.Root, buildByHand, "DIR="+dir, "ARCH="+runtime.GOARCH, "OLD="+harness.PreviousCommit)
		debOverOtherUnit(bootDebian(t, base, dir))
	})
	t.Run("anycast", func(t *testing.T) { anycastGrace(bootDebian(t, base, dir)) })
	t.Run("rpm", func(t *testing.T) { rpmLifeCycle(t, base, dir) })
	t.Run("image", func(t *testing.T) { testImageServes(t, filepath.Join(dir, "1.0.0")) })
}

// hostShell runs a script in dir on this machine, and fails the test if the script fails.
func hostShell(t *testing.T, dir, script string, env ...string) {
	t.Helper()
	cmd := exec.Command("sh", "-exc", script)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), env...)
	mustOutput(t, cmd)
}

// debian is a booted Debian container with no way out. The packages are under /mnt.
type debian struct {
	t         *testing.T
	net       *harness.Namespace
	args      []string // of systemd-nspawn
	container *exec.Cmd
	init      string // systemd's process ID
}

// bootDebian boots a copy of the tree base with systemd-nspawn.
func bootDebian(t *testing.T, base, packages string) *debian {
	return bootDebianIn(t, harness.NewNamespace(t, "debian"), base, packages)
}

// bootDebianIn is like bootDebian, but gives the container a network.
func bootDebianIn(t *testing.T, network *harness.Namespace, base, packages string) *debian {
	d, dir := &debian{t: t, net: network}, t.TempDir()
	hostShell(t, dir, `cp -a $BASE/. .; chmod 755 .; echo localhost > etc/hostname
		echo 'APT::Install-Recommends "false";' > etc/apt/apt.conf.d/offline`, "BASE="+base)
	d.args = []string{
		"--quiet", "--register=no", "--keep-unit", "--link-journal=no", "--console=passive",
		"--directory=" + dir, "--bind-ro=" + packages + ":/mnt", "--capability=CAP_NET_ADMIN",
		"--network-namespace-path=" + filepath.Join(harness.NamespaceDir, d.net.Name), "--boot",
		"--system-call-filter=adjtimex clock_adjtime", // as on a real machine; without CAP_SYS_TIME, they can only read
	}

	t.Cleanup(func() {
		if t.Failed() {
			log, _ := d.shell("journalctl -u 'meridian*' -n 60").CombinedOutput()
			t.Logf("%s", log)
		}
		if d.container.Process != nil {
			_ = d.container.Process.Signal(syscall.SIGTERM)
			_ = d.container.Wait()
		}
	})

	d.boot()
	return d
}

// boot starts the container, and waits until it has booted.
func (d *debian) boot() {
	d.container = exec.Command("systemd-nspawn", d.args...)
	d.container.Stderr = d.t.Output()
	if err := d.container.Start(); err != nil {
		d.t.Fatal(err)
	}

	harness.Eventually(d.t, time.Minute, "systemd boots", func() error {
		child, err := exec.Command("pgrep", "-x", "-P", fmt.Sprint(d.container.Process.Pid), "systemd").Output()
		if err != nil {
			return err
		}
		d.init = strings.TrimSpace(string(child))
		return d.shell("systemctl is-active multi-user.target").Run()
	})
}

// shell returns a command that runs a script in the container.
func (d *debian) shell(script string) *exec.Cmd {
	cmd := exec.Command("nsenter", "--all", "--target="+d.init, "sh", "-exc", script)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin", "HOME=/root"}
	return cmd
}

// expect runs a script, which must succeed and print want.
func (d *debian) expect(script, want string) {
	d.t.Helper()
	if out, err := d.shell(script).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		d.t.Fatalf("%v, want %q in:\n%s", err, want, out)
	}
}

// withoutLoss queries the node continuously while fn runs, and never retries.
func (d *debian) withoutLoss(fn func()) {
	conn, err := d.net.Dial("udp", "127.0.0.1:53")
	if err != nil {
		d.t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(d.t.Context())
	done := make(chan struct{})
	defer func() {
		cancel()
		<-done
		conn.Close()
	}()

	go func() {
		defer close(done)

		client, count := dns.Client{Timeout: 10 * time.Second}, 0
		for pace := time.Tick(time.Millisecond); ctx.Err() == nil; <-pace {
			m, _, err := client.ExchangeWithConn(new(dns.Msg).SetQuestion("mail.example.com.", dns.TypeA), &dns.Conn{Conn: conn})
			count++
			if err != nil || len(m.Answer) != 1 {
				d.t.Errorf("query %d: %v %v", count, err, m)
				return
			}
		}
		d.t.Logf("all %d queries were answered", count)
	}()
	fn()
}

const (
	awaitReady  = "curl -fs --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:8080/readyz; "
	askMail     = awaitReady + "kdig @127.0.0.1 +short mail.example.com"
	asAdmin     = "MERIDIAN_TOKEN=$(cat /var/lib/meridian/admin.token) "
	mailAddress = "192.0.2.25"
	mainProcess = "/proc/$(systemctl show -P MainPID meridian)"
)

func (d *debian) upgradeWithoutLoss() {
	d.withoutLoss(func() { d.expect("apt-get install -y /mnt/1.0.1/*.deb", "") })
	d.expect(mainProcess+"/exe version", "1.0.1")
	d.expect("journalctl --sync; journalctl -u meridian", "the new process has taken over")
}

// debLifeCycle installs, reloads, upgrades, removes and purges the deb package.
func debLifeCycle(d *debian) {
	blocks := shellBlocks(d.t, "docs/operate/install.md", "Packages")
	d.expect("cd /mnt/1.0.0\n"+blocks[0], "meridian init")
	d.expect("systemctl show -P ActiveState meridian", "inactive")
	d.expect(blocks[1], mailAddress)
	d.expect("curl -fs http://127.0.0.1:8080/", "/assets/")
	d.expect("stat -c user=%U "+mainProcess, "user=meridian")
	d.expect("zcat /usr/share/man/man1/meridian-zone-import.1.gz", ".SH SYNOPSIS")
	d.expect("bash -c '. /usr/share/bash-completion/completions/meridian; complete -p meridian'", "__start_meridian")

	d.withoutLoss(func() {
		d.expect("sed -i 's/^dns:/&\\n  nsid: edited/' /etc/meridian/node.yaml; systemctl reload meridian; systemctl restart meridian; "+awaitReady, "")
	})
	d.upgradeWithoutLoss()
	d.expect("kdig @127.0.0.1 +nsid example.com", "edited")

	d.expect("apt-get remove -y meridian", "remain in /var/lib/meridian")
	d.expect("systemctl show -P ActiveState meridian; grep edited /etc/meridian/node.yaml", "inactive")
	d.expect("apt-get install -y /mnt/1.0.1/*.deb", "stopped and disabled")
	d.expect("systemctl enable --now meridian; "+askMail, mailAddress)
	d.expect("apt-get purge -y meridian; test -s /var/lib/meridian/admin.token", "")
	d.expect("echo left=$(find /etc /usr -name '*meridian*').", "left=.")
}

// debOverOtherUnit upgrades to the current packages from a node that they must restart, because another unit runs it.
func debOverOtherUnit(d *debian) {
	d.expect(`dpkg -i /mnt/old.deb; dpkg -x /mnt/1.0.0/*.deb /opt
		install -D -m 0640 /opt/usr/share/meridian/node.yaml /etc/meridian/node.yaml; systemctl enable --now meridian`, "")
	harness.Eventually(d.t, time.Minute, "the old version takes a zone", func() error { // it reports ready too early
		return d.shell(asAdmin + "meridian zone import /opt/usr/share/meridian/example.com.zone").Run()
	})
	d.expect("apt-get install -y /mnt/1.0.0/*.deb; grep ^meridian: /etc/passwd; "+askMail, mailAddress)
	d.expect(mainProcess+"/exe version; systemctl is-enabled meridian", "1.0.0")
	d.upgradeWithoutLoss()
	d.expect(asAdmin+"meridian zone set example.com new.example.com. 60 A 192.0.2.1", "")
	d.expect("kill -9 $(systemctl show -P MainPID meridian); "+askMail, mailAddress) // systemd still supervises it
}

// startAnycast adds an anycast address to the packaged node, and starts the checker with a grace period that no test
// outlasts.
const startAnycast = `
ip address add 203.0.113.53/32 dev lo
sed -i 's/"127.0.0.1:53"/&, "203.0.113.53:53"/' /etc/meridian/node.yaml
systemctl restart meridian
` + awaitReady + asAdmin + `meridian zone set example.com anycast-check.example.com. 300 TXT ok
cd /usr/share/meridian/anycast
install -m 0755 meridian-anycast /usr/local/sbin/
install -m 0644 meridian-anycast.service /etc/systemd/system/
install -m 0644 anycast.env /etc/meridian/
printf 'ANYCAST_ADDRESSES=203.0.113.53/24\nANYCAST_GRACE=3600\n' >>/etc/meridian/anycast.env
systemctl enable --now meridian-anycast
`

// anycastGrace checks that the anycast checker's grace period delays a planned stop of the node, but not its restart
// after a crash.
func anycastGrace(d *debian) {
	await := func(what, script string) {
		harness.Eventually(d.t, time.Minute, what, func() error { return d.shell(script).Run() })
	}
	const announced = "ip address show dev anycast0 | grep 203.0.113.53"

	blocks := shellBlocks(d.t, "docs/operate/install.md", "Packages")
	d.expect("cd /mnt/1.0.0\n"+blocks[0]+"\n"+blocks[1], mailAddress)
	d.expect(startAnycast, "")
	await("the route is announced", announced)

	d.expect("kill -9 $(systemctl show -P MainPID meridian)", "")
	await("the checker lets the node restart", "journalctl -u meridian-anycast | grep 'Withdrawn. Not waiting'")
	d.expect(askMail, mailAddress)
	await("the route is announced again", announced)

	d.expect("systemctl stop --no-block meridian", "")
	await("the checker waits", "journalctl -u meridian-anycast | grep 'Withdrawn. Waiting 3600 s'")
	d.expect("kdig @203.0.113.53 +short mail.example.com", mailAddress)
	d.expect("systemctl kill --signal=KILL meridian-anycast", "")
}

// rpmLifeCycle runs the scripts with rpm's arguments, in a tree where systemd is not running.
func rpmLifeCycle(t *testing.T, base, packages string) {
	hostShell(t, t.TempDir(), `cp -a $BASE/. .
		enabled=etc/systemd/system/multi-user.target.wants/meridian.service
		rpm --root $PWD --nodeps -i $DIR/1.0.0/*.rpm
		grep ^meridian: etc/passwd
		systemctl --root $PWD enable meridian
		touch var/lib/meridian/data
		rpm --root $PWD --nodeps -U $DIR/1.0.1/*.rpm
		usr/bin/meridian version | grep -F 1.0.1
		test -L $enabled
		rpm --root $PWD --nodeps -e meridian
		test ! -L $enabled
		test -z "$(find usr -name '*meridian*')"
		ls etc/meridian/node.yaml var/lib/meridian/data`, "BASE="+base, "DIR="+packages)
}

// testImageServes pushes the image to a directory, unpacks it, and runs a node in it as the image's user.
func testImageServes(t *testing.T, dir string) {
	push, _, _ := strings.Cut(shellBlocks(t, "docs/operate/install.md", "Containers")[0], "docker://")
	hostShell(t, dir, push+`oci:registry:all
		skopeo copy oci:registry:all oci:pulled:one
		umoci unpack --image pulled:one bundle
		echo "$CONFIG" > bundle/rootfs/etc/meridian/node.yaml`, "CONFIG="+harness.ReadRepoFile(t, "deploy/package/node.yaml"))
	ns := harness.NewNamespace(t, "image")
	ns.MustRun("sysctl", "net.ipv4.ip_unprivileged_port_start=0") // as Docker does
	ns.Start(nil, "chroot", "--userspec=65532:65532", filepath.Join(dir, "bundle/rootfs"), "/usr/local/bin/meridian", "serve")
	ns.MustRun("sh", "-ec", awaitReady+"curl -fs http://127.0.0.1:8080/ | grep /assets/")
}
