# This node's own settings. Reference: /usr/share/doc/meridian/docs/reference/node.md
# Start the node:  systemctl enable --now meridian
# Apply changes:   systemctl reload meridian

# A name that is unique in the cluster, and the region that this machine is in.
node: ns1
region: us-east
dataDir: /var/lib/meridian

dns:
  # List this machine's public addresses. ":53" means all, but conflicts with systemd-resolved.
  listen: ["127.0.0.1:53"]

api:
  # The API and web UI. Any other address needs tls: {cert: FILE, key: FILE}, readable by the group meridian.
  listen: "127.0.0.1:8080"

cluster:
  # An address that the other nodes can reach.
  listen: "127.0.0.1:7300"
  # The first node creates the cluster. On the others, replace bootstrap with join BEFORE the first start,
  # and set MERIDIAN_TOKEN in /etc/meridian/environment.
  bootstrap: true
  # join: ["192.0.2.53:7300"]

# Endpoints with private addresses are probed only if they are listed here.
# probing: {allow: ["10.0.0.0/8"]}
