// SPDX-License-Identifier: Apache-2.0

// These tests need no daemon. Clients/README.md explains their table.

package electd

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
)

type row struct {
	Name                                  string
	Status                                map[string]any
	Page                                  map[string]int64
	EarlierPage                           map[string]int64 `json:"earlier_page"`
	Socket, Link, Chown, Truncate, Delete string
	View, Members, Forbidden              string
}

type table struct {
	Status  map[string]any
	Page    map[string]int64
	Results map[string]string
	Rows    []row
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readTable(t *testing.T) (result table) {
	text, err := os.ReadFile("../readers.json")
	if errors.Is(err, os.ErrNotExist) {
		t.Skip("the table is only in electd's source tree")
	}
	must(t, err)
	must(t, json.Unmarshal(text, &result))
	return result
}

// A fixture is a socket on which nobody listens, beside valid files.
type fixture struct {
	*testing.T
	table     table
	directory string
	socket    string
}

func prepare(t *testing.T) *fixture {
	directory, err := os.MkdirTemp("/var/tmp", "electd-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(directory) })
	f := &fixture{t, readTable(t), directory + "/", directory + "/electd.sock"}
	must(t, syscall.Mknod(f.socket, syscall.S_IFSOCK|0o600, 0))
	f.publish(row{})
	return f
}

func merged[V any](maps ...map[string]V) map[string]V {
	result := map[string]V{}
	for _, one := range maps {
		for key, value := range one {
			result[key] = value
		}
	}
	return result
}

func fromNow(seconds int64) int64 { return int64(boottime()) + seconds*1e9 }

func (f *fixture) publish(r row) {
	own, err := ownClock()
	must(f.T, err)
	bootID := strings.TrimSpace(own.bootID)
	status := merged(map[string]any{"boot_id": bootID}, f.table.Status, r.Status)
	for key, value := range status {
		if strings.HasSuffix(key, "_boottime_ns") {
			status[key] = fromNow(int64(value.(float64)))
		}
	}
	text, err := json.Marshal(status)
	must(f.T, err)
	must(f.T, os.WriteFile(f.directory+"status.json", text, 0o644))

	page := merged(f.table.Page, r.Page)
	if page["other_boot"] != 0 {
		f.needDisk()
		bootID = strings.Repeat("11", 16)
	}
	data := make([]byte, 4096)
	copy(data, fmt.Sprint("ELECTLP", page["version"]))
	_, err = hex.Decode(data[16:], []byte(strings.ReplaceAll(bootID, "-", "")))
	must(f.T, err)
	for offset, word := range map[int]int64{
		8:   page["sequence"] | page["answer"]<<32,
		32:  page["epoch"],
		40:  page["decree"],
		48:  fromNow(page["valid_until"]),
		208: int64(own.namespace) + page["time_namespace"],
		216: int64(own.shift) + page["clock_shift"],
		224: int64(own.namespace) + page["shift_namespace"],
		280: page["status_revision"],
	} {
		binary.LittleEndian.PutUint64(data[offset:], uint64(word))
	}
	must(f.T, os.WriteFile(f.directory+"lease", data, 0o644))
}

func (f *fixture) needDisk() {
	file, err := openUntrusted(f.directory)
	must(f.T, err)
	defer file.close()
	if file.isInMemory() {
		f.Skip("needs a disk")
	}
}

func (f *fixture) tamper(r row) {
	if r.Socket != "" {
		must(f.T, os.Rename(f.socket, f.directory+r.Socket))
		f.socket = f.directory + r.Socket
	}
	if r.Link != "" {
		must(f.T, os.Rename(f.directory+r.Link, f.directory+"target"))
		must(f.T, os.Symlink("target", f.directory+r.Link))
	}
	if r.Truncate != "" {
		must(f.T, os.Truncate(f.directory+r.Truncate, 0))
	}
	if r.Delete != "" {
		must(f.T, os.Remove(f.directory+r.Delete))
	}
	if r.Chown != "" && os.Chown(f.directory+r.Chown, os.Geteuid()+1, -1) != nil {
		f.Skip("needs root")
	}
}

// consume describes a member, and then modifies it, which must affect no later result.
func consume(m *Member) string {
	if m == nil {
		return "unknown"
	}
	defer func() { m.Labels["port"] = "modified" }()
	return fmt.Sprintf("%s,%s,%s,%t,%t", m.Name, m.Host, m.Labels["port"], m.Up, m.IsLocal)
}

func (f *fixture) expect(viewResult, membersResult string) {
	compare := func(text string, err error, result string) {
		if errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ENOENT) {
			text = "socket"
		}
		if text != f.table.Results[result] {
			f.Errorf("got %q (%v), want %q", text, err, f.table.Results[result])
		}
	}
	view, err := GetView(context.Background(), Socket(f.socket))
	text := fmt.Sprint(view.Epoch, " ", consume(view.Leader))
	for _, member := range view.Members {
		text += " " + consume(&member)
	}
	compare(text, err, viewResult)

	list, err := GetMembers(context.Background(), Socket(f.socket))
	text = fmt.Sprint(list.Decree, list.IsCurrent)
	for _, member := range list.Members {
		text += fmt.Sprintf(" %s,%s,%t", consume(&member.Member), member.Role, member.Drained)
	}
	compare(text, err, membersResult)
}

func resultIfForbidden(socket string) string {
	s, err := publicStatusOrUnsure(socket, os.ErrPermission)
	if err != nil {
		return "error"
	}
	if s.Leader == "" {
		s.Leader = "unknown"
	}
	return fmt.Sprint(s.Leader, " ", s.memberList().IsCurrent)
}

func TestTable(t *testing.T) {
	for _, r := range readTable(t).Rows {
		t.Run(r.Name, func(t *testing.T) {
			f := prepare(t)
			f.publish(row{Page: r.EarlierPage})
			f.expect("db2", "current") // an earlier answer, which must not be kept
			f.publish(r)
			f.tamper(r)
			f.expect(r.View, r.Members)
			if got := resultIfForbidden(f.socket); r.Forbidden != "" && got != r.Forbidden {
				t.Errorf("with a forbidden socket: got %q, want %q", got, r.Forbidden)
			}
		})
	}
}

func TestConcurrentQueriesKeepNoDescriptor(t *testing.T) {
	f := prepare(t)
	before, err := os.ReadDir("/proc/self/fd")
	must(t, err)
	var queries sync.WaitGroup
	for i := 0; i < 100; i++ {
		queries.Add(1)
		go func() {
			defer queries.Done()
			f.expect("db2", "current")
		}()
	}
	queries.Wait()
	if after, _ := os.ReadDir("/proc/self/fd"); len(after) != len(before) {
		t.Errorf("%d descriptors have become %d", len(before), len(after))
	}
}

func TestCancelledQueryFails(t *testing.T) {
	socket := Socket(prepare(t).socket)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := GetView(ctx, socket); !errors.Is(err, context.Canceled) {
		t.Errorf("GetView: %v", err)
	}
	if _, err := GetMembers(ctx, socket); !errors.Is(err, context.Canceled) {
		t.Errorf("GetMembers: %v", err)
	}
}
