package harness

import (
	"os"
)

// RunCLI runs the CLI against node i, and returns its combined output.
func (c *Cluster) RunCLI(i int, args ...string) (string, error) {
	file, err := Binary()
	if err != nil {
		return "", err
	}
	cmd := c.Nodes[i].NS.Command(append([]string{file}, args...)...)
	cmd.Env = append(os.Environ(), "MERIDIAN_ADDR=http://"+c.Nodes[i].APIAddr, "MERIDIAN_TOKEN="+AdminToken)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// RunZoneCommand runs `meridian zone` with args against the first node, and fails the test if it fails.
func (c *Cluster) RunZoneCommand(args ...string) {
	c.T.Helper()
	if out, err := c.RunCLI(0, append([]string{"zone"}, args...)...); err != nil {
		c.T.Fatalf("zone %v: %v\n%s", args, err, out)
	}
}
