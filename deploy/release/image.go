package main

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const (
	mediaPrefix = "application/vnd.oci.image."
	imageBinary = "usr/local/bin/meridian"
	imageData   = "var/lib/meridian/"
	imageUser   = 65532 // the same as in the Dockerfile's base image, so that volumes work with both
)

// writeImage writes an OCI archive with one multi-architecture image.
func (r *release) writeImage(programs []program) error {
	if !slices.Contains(r.formats, "image") {
		return nil
	}

	roots, err := rootCertificates()
	if err != nil {
		return err
	}

	layout := fileSet{"oci-layout": encodeJSON(jsonObject{"imageLayoutVersion": "1.0.0"})}
	var manifests []jsonObject
	for _, p := range programs {
		layer, err := r.tar(imageFiles(p, roots))
		if err != nil {
			return err
		}

		manifest := layout.addBlob("manifest.v1+json", encodeJSON(jsonObject{
			"schemaVersion": 2,
			"mediaType":     mediaPrefix + "manifest.v1+json",
			"config":        layout.addBlob("config.v1+json", r.imageConfig(p.arch, layer)),
			"layers":        []jsonObject{layout.addBlob("layer.v1.tar+gzip", gzipped(layer))},
		}))

		manifest["platform"] = jsonObject{"os": "linux", "architecture": p.arch}
		manifests = append(manifests, manifest)
	}

	top := layout.addBlob("index.v1+json", imageIndex(manifests...))
	top["annotations"] = jsonObject{"org.opencontainers.image.ref.name": strings.NewReplacer("+", "-", "~", "-").Replace(r.version)}
	layout["index.json"] = imageIndex(top)

	archive, err := r.tar(layout)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.out, "meridian.oci.tar"), archive, 0o644)
}

// imageFiles returns the image's file system, given the CA bundle roots.
func imageFiles(p program, roots []byte) fileSet {
	return fileSet{
		imageBinary:                            p.binary,
		imageData:                              nil,
		"tmp/":                                 nil,
		"etc/meridian/":                        nil,
		"etc/passwd":                           fmt.Appendf(nil, "meridian:x:%d:%[1]d::/tmp:/sbin/nologin\n", imageUser),
		"etc/group":                            fmt.Appendf(nil, "meridian:x:%d:\n", imageUser),
		"etc/ssl/certs/ca-certificates.crt":    roots,
		"usr/share/doc/meridian/copyright":     p.copyright,
		"usr/share/doc/meridian/sbom.cdx.json": p.sbom,
	}
}

// imageConfig returns the OCI configuration of an image with one uncompressed layer.
func (r *release) imageConfig(arch string, layer []byte) []byte {
	return encodeJSON(jsonObject{
		"created": r.date, "os": "linux", "architecture": arch,
		"rootfs": jsonObject{"type": "layers", "diff_ids": []string{digest(layer)}},
		"config": jsonObject{
			"User":         fmt.Sprintf("%d:%[1]d", imageUser),
			"Env":          []string{"PATH=/" + path.Dir(imageBinary)},
			"Entrypoint":   []string{"/" + imageBinary},
			"Cmd":          []string{"serve", "--config", "/etc/meridian/node.yaml"},
			"ExposedPorts": map[string]struct{}{"53/udp": {}, "53/tcp": {}, "7300/tcp": {}, "8080/tcp": {}},
			"Volumes":      map[string]struct{}{path.Join("/", imageData): {}},
			"Labels": jsonObject{
				"org.opencontainers.image.title":    "Meridian",
				"org.opencontainers.image.version":  r.version,
				"org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	})
}

// rootCertificates reads this machine's CA bundle, which HTTPS monitors and notifications need.
func rootCertificates() ([]byte, error) {
	if file := os.Getenv("SSL_CERT_FILE"); file != "" {
		return os.ReadFile(file)
	}
	for _, file := range []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"} {
		if roots, err := os.ReadFile(file); err == nil {
			return roots, nil
		}
	}
	return nil, errors.New("the image needs CA certificates; install ca-certificates, or set SSL_CERT_FILE to a PEM bundle")
}

// addBlob stores data under its digest and returns its descriptor.
func (f fileSet) addBlob(media string, data []byte) jsonObject {
	id := digest(data)
	f["blobs/"+strings.Replace(id, ":", "/", 1)] = data
	return jsonObject{"mediaType": mediaPrefix + media, "digest": id, "size": len(data)}
}

// imageIndex returns an OCI index of the manifests.
func imageIndex(manifests ...jsonObject) []byte {
	return encodeJSON(jsonObject{"schemaVersion": 2, "mediaType": mediaPrefix + "index.v1+json", "manifests": manifests})
}

// digest returns the OCI digest of data: "sha256:" and the hash in hex.
func digest(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

func encodeJSON(o jsonObject) []byte {
	data, _ := json.Marshal(o) // plain values always encode
	return data
}

// tar archives files with their parent directories. Names that end in a slash are directories.
func (r *release) tar(files fileSet) ([]byte, error) {
	all := maps.Clone(files)
	for name := range files {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			all[dir+"/"] = nil
		}
	}

	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		h := tar.Header{Name: name, Size: int64(len(all[name])), Mode: 0o644, ModTime: r.date}
		switch {
		case name == imageData:
			h.Mode = 0o700
			h.Uid = imageUser
			h.Gid = imageUser
		case name == "tmp/":
			h.Mode = 0o1777
		case name == imageBinary || strings.HasSuffix(name, "/"):
			h.Mode = 0o755
		}

		if err := w.WriteHeader(&h); err != nil {
			return nil, err
		}
		if _, err := w.Write(all[name]); err != nil {
			return nil, err
		}
	}

	err := w.Close()
	return b.Bytes(), err
}
