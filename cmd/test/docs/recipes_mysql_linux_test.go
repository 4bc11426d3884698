package docs

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The servers of read-replicas.md.
const ledgerPrimary, ledgerReplica = "192.0.2.31", "198.51.100.31"

func TestRecipeMariaDB(t *testing.T) {
	tier.Long(t, "sets up a replicated database, and fails it over")
	runRecipe(t, "read-replicas.md", []string{"mariadbd"}, func(r *recipe) {
		group := peertest.StartMariaDBAt(t, []string{ledgerPrimary, ledgerReplica}, 3306)
		r.followMySQLRoles(r.quote("add `(tls: .*?)`"), group[0].Kill, func(sql string) { group[1].Query(t, sql) })
	})
}

func TestRecipeMySQL(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	peertest.CurrentProgram(t, "mysqld")
	runRecipe(t, "read-replicas.md", nil, func(r *recipe) {
		onPrimary, killPrimary := r.startMySQL(1, ledgerPrimary)
		onReplica, _ := r.startMySQL(2, ledgerReplica)
		onPrimary("CREATE USER replicator IDENTIFIED BY 'secret'; GRANT REPLICATION SLAVE ON *.* TO replicator")
		onReplica("CHANGE REPLICATION SOURCE TO SOURCE_HOST = '" + ledgerPrimary + "', SOURCE_USER = 'replicator', SOURCE_PASSWORD = 'secret', SOURCE_SSL = 1; " +
			"START REPLICA; SET GLOBAL read_only = ON")

		monitors := &recipe{t: t, text: harness.ReadRepoFile(t, "docs/traffic/databases.md")}
		onPrimary(strings.ReplaceAll(monitors.quote("(?s)```sql\n(CREATE USER .*?)```"), "PASSWORD", peertest.Password))
		r.run(monitors.quote("(?m)^cat .*"))
		r.followMySQLRoles(r.quote("add `(pin: .*?)`"), killPrimary, onReplica)
	})
}

// followMySQLRoles applies the page's MySQL monitor with one more setting, and replaces the primary as the page says.
func (r *recipe) followMySQLRoles(setting string, killPrimary func(), onReplica func(sql string)) {
	r.t.Helper()
	r.apply(r.quote(`postgres: \{.*?10s\}`), r.quote("`(mysql: .*?)\\}`")+", "+setting+"}")
	r.awaitUp("ledger/a", "ledger/b")
	r.await("ledger-rw.example.com", american, ledgerPrimary)
	r.await("ledger-ro.example.com", american, ledgerReplica)
	r.await("ledger-fresh.example.com", american, ledgerReplica)
	r.stayHealthy()

	r.expectFailure("ledger/a")
	killPrimary()
	onReplica(r.quote("`(STOP REPLICA.*?)`"))
	r.await("ledger-rw.example.com", american, ledgerReplica)
	r.rehearse("meridian get health")
}

// startMySQL starts a server with the certificate that it generates, in the directory db1 for id 1. query runs SQL as
// root.
func (r *recipe) startMySQL(id int, host string) (query func(sql string), kill func()) {
	r.t.Helper()
	mysqld := peertest.CurrentProgram(r.t, "mysqld")
	socket := filepath.Join(peertest.Dir(r.t, ""), "s")
	args := []string{"--no-defaults", "--user=root", fmt.Sprintf("--datadir=%s/db%d", r.dir, id), "--innodb-redo-log-capacity=8M", "--skip-name-resolve"}
	peertest.Run(r.t, exec.Command(mysqld, append(args, "--initialize-insecure")...))

	args = append(args, "--bind-address="+host, "--socket="+socket, fmt.Sprintf("--server-id=%d", id), "--mysqlx=OFF")
	kill = peertest.Start(r.t, exec.Command(mysqld, args...), syscall.SIGKILL)

	client := func(sql string) *exec.Cmd {
		return exec.Command(peertest.CurrentProgram(r.t, "mysql"), "--no-defaults", "-S", socket, "-uroot", "-e", sql)
	}
	harness.Eventually(r.t, 2*time.Minute, "MySQL is ready", func() error { return client("DO 1").Run() })
	return func(sql string) { peertest.Run(r.t, client(sql)) }, kill
}
