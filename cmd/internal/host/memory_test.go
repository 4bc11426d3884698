package host

import (
	"testing"
	"testing/fstest"
)

func TestAvailableMemory(t *testing.T) {
	const (
		v2 = "30 24 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw\n"
		v1 = "35 25 0:30 /docker/a /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n"
	)
	type files = map[string]string

	for name, test := range map[string]struct {
		cgroup, mounts string
		files          files
		want           int64
	}{
		"no limit":  {"0::/\n", v2, files{"sys/fs/cgroup/memory.max": "max\n"}, 8 << 30},
		"container": {"0::/\n", v2, files{"sys/fs/cgroup/memory.max": "1000\n"}, 1000},
		"slice": {"0::/a.slice/b.service\n", v2,
			files{"sys/fs/cgroup/a.slice/b.service/memory.max": "3000", "sys/fs/cgroup/a.slice/memory.max": "2000"}, 2000},
		"MemoryHigh":   {"0::/b\n", v2, files{"sys/fs/cgroup/b/memory.max": "3000", "sys/fs/cgroup/b/memory.high": "2500"}, 2500},
		"v1":           {"5:cpu:/x\n4:memory:/docker/a/b\n0::/\n", v2 + v1, files{"sys/fs/cgroup/memory/b/memory.limit_in_bytes": "4000"}, 4000},
		"v1 unlimited": {"4:memory:/docker/a\n", v1, files{"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712"}, 8 << 30},
		"v1, limit above the mount": {"4:memory:/docker/a\n", v1,
			files{"sys/fs/cgroup/memory/memory.stat": "cache 1\nhierarchical_memory_limit 5000\n"}, 5000},
		"LimitDATA": {"", "", files{"proc/self/limits": "Max file size  1  1  bytes\nMax data size  6000  unlimited  bytes\n"}, 6000},
	} {
		root := fstest.MapFS{
			"proc/meminfo":        {Data: []byte("MemTotal:        8388608 kB\n")},
			"proc/self/cgroup":    {Data: []byte(test.cgroup)},
			"proc/self/mountinfo": {Data: []byte(test.mounts)},
		}

		for file, text := range test.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}

		if got := availableMemory(root); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}

	if got := availableMemory(fstest.MapFS{}); got != 0 {
		t.Errorf("without /proc: %d", got)
	}
}
