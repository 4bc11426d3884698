package sidecar

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// machineIdentity returns an identity of the machine whose file system begins at root, or "" if it has none that survives
// a reboot. Most containers have none.
//
// Images often contain their machine ID by mistake, so the hardware's identity is added. The result is a keyed hash, as
// machine-id(5) asks of programs that send the ID anywhere.
func machineIdentity(root string, devices []net.Interface) string {
	path := filepath.Join(root, "etc/machine-id")
	key, err := hex.DecodeString(readLine(path))
	if err != nil || len(key) == 0 || sameFile(path, filepath.Join(root, "run/machine-id")) { // that one is new at each boot
		return ""
	}

	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("meridian sidecar " + hardwareIdentity(root, devices) + containerName(root)))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// hardwareIdentity returns the UUID that the firmware or hypervisor gives the machine. Without one, it returns the address
// of the first network device, unless the kernel has made that up.
func hardwareIdentity(root string, devices []net.Interface) string {
	if uuid := readLine(filepath.Join(root, "sys/class/dmi/id/product_uuid")); uuid != "" {
		return strings.ToLower(uuid) // older kernels print capitals
	}

	const randomAddress = "1" // NET_ADDR_RANDOM
	for _, d := range devices {
		if len(d.HardwareAddr) != 6 { // loopback or a tunnel
			continue
		}

		if readLine(filepath.Join(root, "sys/class/net", d.Name, "addr_assign_type")) == randomAddress {
			return ""
		}
		return d.HardwareAddr.String()
	}
	return ""
}

// containerName returns the host name of a container, which has its host's hardware and may have its image's machine ID.
// On any other machine it returns "".
func containerName(root string) string {
	for _, marker := range []string{".dockerenv", "run/.containerenv", "run/secrets/kubernetes.io", "var/run/secrets/kubernetes.io"} {
		if _, err := os.Stat(filepath.Join(root, marker)); err == nil {
			return " " + readLine(filepath.Join(root, "etc/hostname"))
		}
	}
	return ""
}

// readLine returns a short file without surrounding space, or "" if it cannot be read.
func readLine(path string) string {
	data, _ := os.ReadFile(path)
	return strings.TrimSpace(string(data))
}

// sameFile reports whether two paths exist, and are the same file.
func sameFile(a, b string) bool {
	one, errA := os.Stat(a)
	other, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(one, other)
}
