package harness

import (
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
)

// ProviderMirror builds the Terraform provider, and returns the local mirror that holds it. Each package has its
// own, because OpenTofu must not see the file while another package writes it.
var ProviderMirror = sync.OnceValues(func() (string, error) {
	dir := filepath.Join(Root, "bin", "test", "terraform", filepath.Base(os.Args[0]))
	file := filepath.Join(dir, tfconfig.Source, "0.0.1", runtime.GOOS+"_"+runtime.GOARCH, "terraform-provider-meridian")
	return dir, Build("./cmd/terraform-provider-meridian", file)
})
